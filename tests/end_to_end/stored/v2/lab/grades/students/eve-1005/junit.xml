<?xml version='1.0' encoding='utf-8'?>
<testsuites>
  <testsuite name="A small class" tests="2" failures="0" errors="2" skipped="0">
    <testcase classname="small" name="TestLeads" time="0.000">
      <error message="the submission could not be run">nothing was submitted</error>
    </testcase>
    <testcase classname="small" name="TestAgrees" time="0.000">
      <error message="the submission could not be run">nothing was submitted</error>
    </testcase>
    <system-out>Decided by the course staff: 0 points set by hand: handed in nothing</system-out>
  </testsuite>
</testsuites>
