"""The parts of the checks that no data is lost."""
