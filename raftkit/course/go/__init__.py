"""Reads the Go text of a lab with regular expressions, so that it needs neither Go nor a lab that compiles."""
