"""eng/conformance/kubernetes and its parts."""
