"""Generates programs for generated_test.py, with their expected output."""
