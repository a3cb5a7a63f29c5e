"""The parts of eng/bench-*, eng/profile and eng/check-counts."""
