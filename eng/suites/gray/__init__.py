"""Gray failures on real clusters of Veche and etcd: see eng/check-gray."""
