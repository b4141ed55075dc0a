"""Each module sets up one situation. Its function observe(folder) yields the lines of interface.txt that this situation shows."""
