"""Runs real servers for tests and tools. See README.md."""
