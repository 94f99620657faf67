"""A snapshot ends the waiting requests as not executed, so their clerks send them again with new numbers."""

import kv

kv.WAIT_SECONDS = 2  # longer than an election
DROPPED = "dropped"


class KVServer(kv.KVServer):
    def _install(self, message):
        super()._install(message)
        with self._lock:
            for waiter in self._waiters.values():
                if not waiter.is_answered.is_set():
                    waiter.reply = kv.Reply(is_done=True, value=DROPPED)
                    waiter.is_answered.set()


class Clerk(kv.Clerk):
    def _call(self, *call):
        while (value := super()._call(*call)) == DROPPED:
            pass
        return value
