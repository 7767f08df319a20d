"""The groups of checks that check_cli.py runs."""
