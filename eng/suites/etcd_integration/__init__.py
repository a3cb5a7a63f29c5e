"""etcd's integration tests, with processes as members."""
