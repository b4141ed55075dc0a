"""The parts of bench/bad_days.py."""
