"""What all other subpackages use: status codes, errors and settings."""
