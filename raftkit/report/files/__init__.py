"""The reports for programs: JSON, JUnit XML, and the annotations of GitHub Actions."""
