"""A leader does not read the term in a reply to AppendEntries."""

from reference import Raft as Reference


class Raft(Reference):
    def _run_call(self, peer, method, args, on_reply):
        if method != "append_entries":
            super()._run_call(peer, method, args, on_reply)
            return
        reply = self._peers[peer].call(method, args)
        with self._lock:
            if self.current_term == args.term == (reply or args).term and not self._is_dead:
                on_reply(peer, args, reply)
