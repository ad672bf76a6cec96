"""`python -m clusckpt`: the command, where the folder of commands is not on the PATH."""

from clusckpt.cli import main

main()
