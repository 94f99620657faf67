"""Finders of causes, by the part of the paper that they check. Each yields statements about events of the trace."""
