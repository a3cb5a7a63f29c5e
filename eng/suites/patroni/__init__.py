"""eng/conformance/patroni and its parts."""
