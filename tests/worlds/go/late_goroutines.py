"""Go labs whose state has changed when a goroutine goes on: after ``go``, before a lock, or once an answer has come.

Each is our own lab with one place changed, as students write it.
"""

from variants import RAFT, REPLICATION, Variant

LATE = {
    "replicates-as-whatever-it-is-by-then": Variant(
        file=REPLICATION,
        old="\t\t\trf.replicate(peer)\n\t\t}\n\t}\n}\n\n// replicateNew",
        new="\t\t\tgo func(peer int) {\n\t\t\t\trf.mu.Lock()\n\t\t\t\tdefer rf.mu.Unlock()\n"
        "\t\t\t\trf.replicate(peer)\n\t\t\t}(peer)\n\t\t}\n\t}\n}\n\n// replicateNew",
        test="TestRejoin2B",
        verdict="failed",
        phrase="has two leaders",
        seed=9,
    ),
    "asks-again-as-whatever-it-is-by-then": Variant(
        file=REPLICATION,
        old='\tisAnswered := rf.peers[peer].Call("Raft.AppendEntries", &args, &reply)\n\trf.mu.Lock()\n\tdefer rf.mu.Unlock()\n',
        new='\tisAnswered := rf.peers[peer].Call("Raft.AppendEntries", &args, &reply)\n\trf.mu.Lock()\n\tdefer rf.mu.Unlock()\n'
        "\tif !isAnswered && !rf.killed() {\n\t\tgo rf.sendEntries(peer, rf.entriesArgs(peer))\n\t\treturn\n\t}\n",
        test="TestRejoin2B",
        verdict="failed",
        phrase="without the votes of a majority",
    ),
    "counts-what-it-has-when-the-answer-comes": Variant(
        file=REPLICATION,
        old="rf.matches(peer, args.PrevLogIndex+len(args.Entries))",
        new="rf.matches(peer, rf.log.last())",
        test="TestConcurrentStarts2B",
        verdict="failed",
        phrase="without a majority",
    ),
    "applies-each-batch-in-a-goroutine": Variant(
        file=RAFT,
        old="\t\tfor _, message := range messages {\n\t\t\tapplyCh <- message\n\t\t}\n",
        new="\t\tgo func(messages []ApplyMsg) {\n\t\t\tfor _, message := range messages {\n"
        "\t\t\t\tapplyCh <- message\n\t\t\t}\n\t\t}(messages)\n",
        test="TestCount2B",
        verdict="failed",
        phrase="left a gap",
        seed=6,
    ),
    "appends-in-a-goroutine": Variant(
        file=RAFT,
        old="\trf.log.append(Entry{Term: rf.currentTerm, Command: command})\n\trf.persist()\n\trf.replicateNew()\n"
        "\treturn rf.log.last(), rf.currentTerm, true\n",
        new="\tindex, term := rf.log.last()+1, rf.currentTerm\n\tgo func() {\n\t\trf.mu.Lock()\n\t\tdefer rf.mu.Unlock()\n"
        "\t\trf.log.append(Entry{Term: term, Command: command})\n\t\trf.persist()\n\t\trf.replicateNew()\n\t}()\n"
        "\treturn index, term, true\n",
        test="TestConcurrentStarts2B",
        verdict="failed",
        phrase="a command that the leader accepted is missing from the log",
        seed=2,
    ),
    "answers-before-it-has-appended": Variant(
        file=REPLICATION,
        old="\t\trf.log.append(args.Entries[offset:]...)\n\t\trf.persist()\n\t\tbreak\n",
        new="\t\tgo func(entries []Entry) {\n\t\t\trf.mu.Lock()\n\t\t\tdefer rf.mu.Unlock()\n"
        "\t\t\trf.log.append(entries...)\n\t\t\trf.persist()\n\t\t}(args.Entries[offset:])\n\t\tbreak\n",
        test="TestBasicAgree2B",
        verdict="crashed",
        phrase="index out of range",
        seed=6,
    ),
    "tells-its-index-after-giving-the-lock-up": Variant(
        file=RAFT,
        old="\trf.replicateNew()\n\treturn rf.log.last(), rf.currentTerm, true\n",
        new="\trf.replicateNew()\n\trf.mu.Unlock()\n\trf.mu.Lock()\n\treturn rf.log.last(), rf.currentTerm, true\n",
        test="TestConcurrentStarts2B",
        verdict="failed",
        phrase="a command that the leader accepted is missing from the log",
    ),
}
