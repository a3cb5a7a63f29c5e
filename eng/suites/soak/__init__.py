"""The parts of eng/soak."""
