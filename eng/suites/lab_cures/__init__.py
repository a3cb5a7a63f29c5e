"""The cures of `veche lab check`, tried on the real systems."""
