"""Report components that several commands share: HTML, SVG diagrams, JUnit XML and prose.

Start with `html_frame`, which renders the templates of every HTML report. `descriptions` turns
events and violations into sentences.

A space-time diagram is built in stages: `snapshots` extracts what is certain from model states,
`diagram_builder` creates a `diagram.Diagram` from a trace, `layout` and `svg` compute coordinates,
and `figure` passes the result to the template. Other packages may import any public name.
"""
