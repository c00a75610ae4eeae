"""What the handlers of actors and the methods of entities share: their results, and the calls that they answer."""
