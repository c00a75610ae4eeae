"""The messages of the engine: their type numbers, their conversion, and the classes that public modules re-export."""
