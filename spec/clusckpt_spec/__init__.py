"""The specification of the checkpoint rules of Windows failover clusters.

Start reading at `register`, which has the rules and their sources. `ambiguities` lists where the
documents disagree or are silent, and `readings` resolves them. `system` is the Z3 transition
system, `api` has the Windows constants, `formats` defines the file formats, and `prose` generates
the specification documents. `signatures` reads the parameters of functions. Other packages may
import all of them.
"""
