"""The unit tests of the scripts: `.ci/run scripts`."""
