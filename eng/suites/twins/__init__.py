"""The same day on Veche and on etcd: see eng/check-twins."""
