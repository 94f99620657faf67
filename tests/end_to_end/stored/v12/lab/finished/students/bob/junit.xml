<?xml version='1.0' encoding='utf-8'?>
<testsuites name="A small class tests">
  <testsuite name="A small class" tests="2" time="11.836" failures="0" errors="2" skipped="0">
    <testcase classname="TestInitialElection2A" name="TestInitialElection2A" time="9.106">
      <error message="the submission could not be run">These submitted files were not used, because grading uses the course's own tester: labrpc/server.go</error>
    </testcase>
    <testcase classname="TestPersist12C" name="TestPersist12C" time="2.730">
      <error message="the submission could not be run">These submitted files were not used, because grading uses the course's own tester: labrpc/server.go</error>
    </testcase>
    <system-out>Decided by the course staff: 2 tests with points set by hand, 2 points less: a slow election; looked at it</system-out>
  </testsuite>
</testsuites>
