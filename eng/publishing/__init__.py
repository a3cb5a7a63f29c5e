"""The parts of eng/release and eng/api-reference."""
