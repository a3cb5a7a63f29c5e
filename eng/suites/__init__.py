"""The parts of the checks: a package or a module for each script that has more than one file."""
