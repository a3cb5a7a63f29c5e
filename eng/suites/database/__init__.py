"""The parts of eng/check-database."""
