"""Results as people and programs read them.

``ending.py`` decides how a command has ended, and ``defects.py`` sorts its failures. ``failure`` words one of them,
and ``checks`` the findings of passing runs. ``screen`` prints all that, and ``files`` writes it for programs.
``log_view``, ``timeline``, ``trace_diff`` and ``export`` show a trace.

Everything here is made from :class:`~raftkit.model.Result` alone. What came from an implementation is
untrusted, and passes through :func:`~raftkit.support.text.sanitize_line` before it reaches a terminal.
"""
