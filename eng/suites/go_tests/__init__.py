"""Runs Go tests that were written for an embedded etcd on processes of Veche or etcd."""
