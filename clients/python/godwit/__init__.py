"""Client for a godwit service.

    client = godwit.Client("http://127.0.0.1:7480")
    path = client.fetch("https://example.com/a.csv", "files/a.csv")
    client.download("https://example.com/a.csv", "s3://lake/a.csv", id="a")
    client.wait("a")

Work belongs to the service, so the caller may exit at any time. A call that is repeated with the same id returns the
existing work. Results are the API's JSON objects. Further keyword arguments are fields of the API, such as
if_exists="OVERWRITE"; the service describes them at /openapi.yaml.
"""

from ._client import Client
from ._errors import Error, Failed, Object, Timeout
from ._options import FetchOptions, Options, Place
from ._webhook import verify_webhook

__all__ = ["Client", "Error", "Failed", "FetchOptions", "Object", "Options", "Place", "Timeout", "verify_webhook"]
