"""Makes the runs of a batch: a pool gives each task to a worker, and yields its outcome."""
