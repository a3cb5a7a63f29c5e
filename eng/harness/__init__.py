"""What the scripts share; eng/README.md says what is where. The names that most scripts need can be imported from here."""
from .checks import Checks, print_sum
from .installation import CACHE, conda_environment, install
from .members import Store
from .namespaces import isolate, isolate_network
from .programs import NATIVE, VECHE, build, publish_native, require_built
from .shell import ROOT, SCRATCH, say
from .waiting import Stuck, wait_for, wait_until

__all__ = ["CACHE", "NATIVE", "ROOT", "SCRATCH", "VECHE", "Checks", "Store", "Stuck", "build", "conda_environment", "install", "isolate", "isolate_network",
           "print_sum", "publish_native", "require_built", "say", "wait_for", "wait_until"]
