<?xml version='1.0' encoding='utf-8'?>
<testsuites>
  <testsuite name="A small class" tests="2" failures="0" errors="0" skipped="0">
    <testcase classname="small" name="TestLeads" time="7.021" />
    <testcase classname="small" name="TestAgrees" time="0.414" />
  </testsuite>
</testsuites>
