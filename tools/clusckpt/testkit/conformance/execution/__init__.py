"""Make the calls of one program, observe the system, and check each result."""
