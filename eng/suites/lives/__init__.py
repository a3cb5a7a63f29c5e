"""A cluster's whole life on real processes: `eng/chaos --seed N`. docs/chaos.md says what is played and what is judged.

plan, shrink, verdicts and report are pure.
"""
