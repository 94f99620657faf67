<?xml version='1.0' encoding='utf-8'?>
<testsuites name="A small class tests">
  <testsuite name="A small class" tests="2" time="20.086" failures="0" errors="0" skipped="0">
    <testcase classname="TestInitialElection2A" name="TestInitialElection2A" time="9.106" />
    <testcase classname="TestPersist12C" name="TestPersist12C" time="10.980" />
  </testsuite>
</testsuites>
