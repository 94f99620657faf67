"""The members of a class, their late days, and the staff's decisions about them."""
