"""The parts of eng/check-standby."""
