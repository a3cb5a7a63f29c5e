"""eng/conformance/etcd-e2e and its parts."""
