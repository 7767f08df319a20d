"""Three hosts for the tutorial, and stand-ins for the internet's services."""
