<?xml version='1.0' encoding='utf-8'?>
<testsuites>
  <testsuite name="A small class" tests="2" failures="0" errors="2" skipped="0">
    <testcase classname="small" name="TestLeads" time="0.000">
      <error message="0.0 of 5.0 points">ContractError: dan.py does not compile: '(' was never closed
  where      dan.py:2
  found          def start(self</error>
    </testcase>
    <testcase classname="small" name="TestAgrees" time="0.000">
      <error message="0.0 of 15.0 points">ContractError: dan.py does not compile: '(' was never closed
  where      dan.py:2
  found          def start(self</error>
    </testcase>
  </testsuite>
</testsuites>
