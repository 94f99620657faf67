"""Two versions of an implementation with the same seeds: what one breaks and the other does not."""
