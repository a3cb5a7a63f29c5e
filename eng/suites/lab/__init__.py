"""eng/conformance/lab and its parts."""
