"""Checks each server's steps against Figures 2 and 13 of the paper, by the server's own fields.

For example, a follower that clears ``votedFor`` at each heartbeat sends no wrong message until a second candidate of
that term asks it. Its fields show the mistake in every run.

``recording/`` turns what a world has recorded into the servers' true states. Each of the ``rules/`` reads those, and
yields violations, and ``witnesses/`` confirms those that are only suspicions. There are two users: ``check.py`` is for
runs that pass, and the explainer asks which violation has led to a failure.
"""
