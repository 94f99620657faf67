"""The runs of a grading: how they are made, what is known of the finished ones, and which of them count."""
