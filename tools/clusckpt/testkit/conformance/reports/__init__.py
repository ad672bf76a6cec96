"""Present the result of a suite: as a document, as text, as JUnit and as files."""
