"""Crowds of clients against members with little memory: eng/check-crowds."""
