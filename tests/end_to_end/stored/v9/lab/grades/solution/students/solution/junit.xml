<?xml version='1.0' encoding='utf-8'?>
<testsuites name="A small class tests">
  <testsuite name="A small class" tests="2" time="20.483" failures="0" errors="0" skipped="0">
    <testcase classname="TestInitialElection2A" name="TestInitialElection2A" time="9.166" />
    <testcase classname="TestPersist12C" name="TestPersist12C" time="11.317" />
  </testsuite>
</testsuites>
