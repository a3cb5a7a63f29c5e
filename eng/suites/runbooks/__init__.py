"""The procedures of eng/check-runbooks."""
