"""eng/conformance/http2 and its parts."""
