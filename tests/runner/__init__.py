"""The parts of tests/run.py: what ./dev check, test, unit, soak and fuzz build and run."""
