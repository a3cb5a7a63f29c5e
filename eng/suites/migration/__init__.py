"""eng/conformance/migration and its parts."""
