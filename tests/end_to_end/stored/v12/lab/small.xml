<?xml version='1.0' encoding='utf-8'?>
<testsuites name="pytest tests">
  <testsuite name="pytest" tests="1" time="0.700" timestamp="2027-01-05T13:49:04.379275+00:00" hostname="vm" failures="1" errors="0" skipped="0">
    <properties>
      <property name="verdict" value="failed" />
      <property name="passed" value="0" />
      <property name="failed" value="1" />
      <property name="inconclusive" value="0" />
      <property name="not_run" value="0" />
      <property name="not_applicable" value="0" />
      <property name="findings" value="0" />
      <property name="skipped_checks" value="0" />
    </properties>
    <testcase classname="small.yaml" name="TestDelays" time="0.112">
      <failure message="ElectedWithoutMajority: S0 leads term 1 without the votes of a majority&#10;  cause      S0 became the leader of term 1 at t=0.785851s, but only S0 and S1 of 5 servers had voted for it&#10;             in that term&#10;  evidence   when S0 became the leader of term 1, the replies had granted it 1 vote besides its own, out of 5&#10;             servers&#10;  code       reference.py:304 in _count_vote (&gt; marks the violation)&#10;           in _on_vote:&#10;      297  if self.role == CANDIDATE and reply is not None and reply.vote_granted:  │ True&#10;      298      self._count_vote(voter)&#10;           in _count_vote:&#10;      301  self._votes.add(voter)  # a set: one server has one vote, however often it says so&#10;      302  if 2 * len(self._votes) &gt; len(self._peers):&#10;           └ True: 2 * len(self._votes) = 6, len(self._peers) = 5&#10;    &gt; 304      self.role = LEADER                                              │ candidate → leader&#10;      307      self.next_index = [self.log.last_index + 1] * len(self._peers)  │ → [1, 1, 1, 1, 1]&#10;      308      self.match_index = [0] * len(self._peers)                       │ → [0, 0, 0, 0, 0]&#10;      309      self._is_busy = [False] * len(self._peers)&#10;      310      self._ticker_wakes.notify()  # heartbeats are due: everybody is to know the winner&#10;  fields     S0 _votes  [true true] → {-1:true 0:true 1:true} at t=0.785851s, reference.py:301 in _count_vote&#10;             S0 role  follower → candidate at t=0.569507s, reference.py:280 in _stand_for_election&#10;             S0 current_term  0 → 1 at t=0.569507s, reference.py:279 in _stand_for_election&#10;             S0 voted_for  none → 0 at t=0.569507s, reference.py:281 in _stand_for_election&#10;  where      small.yaml:24  TestDelays, step 1.2, t=0.785871s&#10;  expected   votes for that term from more than half of the 5 servers (Raft §5.2)&#10;  observed   S0 sent AppendEntries at t=0.785871s; for term 1 it had 2 of 5 votes: its own, S1's&#10;  repeat     raftkit test small.yaml::TestDelays --impl counts_votes_not_voters.py --seed 2&#10;  shrink     raftkit shrink mvffs&#10;  trace      .raftkit/runs/20270105T134904Z-2-24884/TestDelays-2/trace.jsonl   timeline: report.html in the same folder&#10;  try        count each voter once, reset the count for each election, and become leader only with votes from&#10;             a majority&#10;  what led to it&#10;    t=0.569517s   S0 became a candidate in term 1, empty log&#10;    t=0.569527s   S0 → S1  RequestVote, term 1, empty log&#10;    t=0.602174s   S0 → S1  RequestVote, term 1, empty log; it arrives&#10;    t=0.602665s   S1 → S0  granted the vote, term 1&#10;    t=0.605784s   S3 became a candidate in term 1, empty log&#10;    t=0.640905s   S2 → S3  granted the vote, term 1&#10;    t=0.683168s   S0 → S1  RequestVote, term 1, empty log&#10;    t=0.705405s   S1 → S0  granted the vote, term 1&#10;    t=0.759812s   S1 → S0  the answer to RequestVote arrives: term 1, granted&#10;    t=0.785851s   S1 → S0  the answer to RequestVote arrives: term 1, granted&#10;  what followed&#10;    t=0.785871s   S0 acted as leader of term 1&#10;  rule       Raft §5.2: A candidate becomes leader when a majority of all servers has voted for it in its&#10;             current term. Replies can be late. A vote from an earlier election of the same candidate does&#10;             not count. If the candidate counts it, a term can have two leaders.">ElectedWithoutMajority: S0 leads term 1 without the votes of a majority
  cause      S0 became the leader of term 1 at t=0.785851s, but only S0 and S1 of 5 servers had voted for it
             in that term
  evidence   when S0 became the leader of term 1, the replies had granted it 1 vote besides its own, out of 5
             servers
  code       reference.py:304 in _count_vote (&gt; marks the violation)
           in _on_vote:
      297  if self.role == CANDIDATE and reply is not None and reply.vote_granted:  │ True
      298      self._count_vote(voter)
           in _count_vote:
      301  self._votes.add(voter)  # a set: one server has one vote, however often it says so
      302  if 2 * len(self._votes) &gt; len(self._peers):
           └ True: 2 * len(self._votes) = 6, len(self._peers) = 5
    &gt; 304      self.role = LEADER                                              │ candidate → leader
      307      self.next_index = [self.log.last_index + 1] * len(self._peers)  │ → [1, 1, 1, 1, 1]
      308      self.match_index = [0] * len(self._peers)                       │ → [0, 0, 0, 0, 0]
      309      self._is_busy = [False] * len(self._peers)
      310      self._ticker_wakes.notify()  # heartbeats are due: everybody is to know the winner
  fields     S0 _votes  [true true] → {-1:true 0:true 1:true} at t=0.785851s, reference.py:301 in _count_vote
             S0 role  follower → candidate at t=0.569507s, reference.py:280 in _stand_for_election
             S0 current_term  0 → 1 at t=0.569507s, reference.py:279 in _stand_for_election
             S0 voted_for  none → 0 at t=0.569507s, reference.py:281 in _stand_for_election
  where      small.yaml:24  TestDelays, step 1.2, t=0.785871s
  expected   votes for that term from more than half of the 5 servers (Raft §5.2)
  observed   S0 sent AppendEntries at t=0.785871s; for term 1 it had 2 of 5 votes: its own, S1's
  repeat     raftkit test small.yaml::TestDelays --impl counts_votes_not_voters.py --seed 2
  shrink     raftkit shrink mvffs
  trace      .raftkit/runs/20270105T134904Z-2-24884/TestDelays-2/trace.jsonl   timeline: report.html in the same folder
  try        count each voter once, reset the count for each election, and become leader only with votes from
             a majority
  what led to it
    t=0.569517s   S0 became a candidate in term 1, empty log
    t=0.569527s   S0 → S1  RequestVote, term 1, empty log
    t=0.602174s   S0 → S1  RequestVote, term 1, empty log; it arrives
    t=0.602665s   S1 → S0  granted the vote, term 1
    t=0.605784s   S3 became a candidate in term 1, empty log
    t=0.640905s   S2 → S3  granted the vote, term 1
    t=0.683168s   S0 → S1  RequestVote, term 1, empty log
    t=0.705405s   S1 → S0  granted the vote, term 1
    t=0.759812s   S1 → S0  the answer to RequestVote arrives: term 1, granted
    t=0.785851s   S1 → S0  the answer to RequestVote arrives: term 1, granted
  what followed
    t=0.785871s   S0 acted as leader of term 1
  rule       Raft §5.2: A candidate becomes leader when a majority of all servers has voted for it in its
             current term. Replies can be late. A vote from an earlier election of the same candidate does
             not count. If the candidate counts it, a term can have two leaders.</failure>
    </testcase>
    <system-out>verdict: failed</system-out>
  </testsuite>
</testsuites>
