<?xml version="1.1" encoding="UTF-8" standalone="no"?>
<query version="2">
  <rule class="cc_library" name="//jaco/raft:raft">
    <list name="deps"><label value="//jaco/env:env"/></list>
  </rule>
  <rule class="cc_library" name="//jaco/jobs/state:state">
    <list name="deps">
      <label value="//jaco/fsm:proto_cc"/>
      <label value="//jaco/jobs/http:http"/>
    </list>
  </rule>
  <rule class="cc_test" name="//jaco/fsm:fsm_test">
    <boolean name="testonly" value="true"/>
    <list name="deps"><label value="//jaco/app:app"/></list>
  </rule>
</query>
