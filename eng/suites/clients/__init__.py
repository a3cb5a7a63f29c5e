"""eng/conformance/clients and its parts."""
