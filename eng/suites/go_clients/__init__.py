"""Go clients of several versions beside a learner and a standby."""
