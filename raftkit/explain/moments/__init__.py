"""How a failure came about: the moments that led there, for each kind of story."""
