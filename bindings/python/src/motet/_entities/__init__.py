"""Entities: their classes, and the steps, rows, tasks and followers of their methods. Their actor is in _actors."""
