"""The side of the sender: references, asks and streams, and the scope that a sent message inherits."""
