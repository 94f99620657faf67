"""After the verdict: hands a failure to the explainer, and says which failures look alike."""
