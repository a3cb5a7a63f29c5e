using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store;
using Veche.Store.Auth;
using Veche.Store.Watching;

namespace Veche.Server.Auth;

/// <summary>
/// Checks a stream's watches again after users or roles have changed. If one is no longer allowed the whole stream ends, with a status after which
/// clients log in and create each watch anew. A token that merely expires ends nothing.
/// </summary>
internal sealed class WatchAccess(KeyValueStore store, WatchStream stream, bool isShared)
{
    private readonly System.Threading.Lock _lock = new();
    private AuthView? _checked;
    private ulong _firstRevision;
    private string? _user;
    private ByteString? _password;

    public WatchStream Stream => stream;

    public void Create(WatchCreateRequest request, Caller? caller, StoreError? unrecognised = null)
    {
        lock (_lock)
        {
            // A stream has one token or certificate.
            if (_user is null && caller is not null)
            {
                _user = caller.User;
                _firstRevision = caller.Revision;
                _password = store.Auth.Users.GetValueOrDefault(caller.User)?.Password;
            }

            stream.Create(request, caller, unrecognised);
        }
    }

    /// <summary>Pumps the stream, with a check by a state that is not older than the events.</summary>
    /// <exception cref="UnauthorizedAccessException">Nothing more may be sent.</exception>
    public bool Pump(List<WatchResponse> into, bool takesMessage, out RevisionMessage? large)
    {
        // Before as well: a watch may end during the pump that takes its last events.
        bool wasRevoked = IsRevoked();
        bool more = stream.Pump(into, takesMessage, out large);

        // Answers to requests still pass: the refusal of a new watch tells a client to log in again.
        if ((wasRevoked || IsRevoked()) && (large is not null || into.Exists(static response => response.Events.Count > 0)))
        {
            large?.Dispose();
            throw new UnauthorizedAccessException("users or permissions have changed, or authentication was turned on");
        }

        return more;
    }

    private bool IsRevoked()
    {
        AuthView auth = store.Auth;
        if (!auth.IsEnabled || ReferenceEquals(auth, _checked))
        {
            return false;
        }

        lock (_lock)
        {
            Caller? caller = _user is not null && auth.Users.GetValueOrDefault(_user)?.Password == _password
                ? new Caller { User = _user, Revision = auth.Revision }
                : null;
            bool othersMayBeRevoked = isShared && auth.Revision > _firstRevision;
            if (stream.Ranges().Exists(range => othersMayBeRevoked || auth.CheckRead(caller, range.Key, range.RangeEnd) is not null))
            {
                return true;
            }

            _checked = auth;
            return false;
        }
    }
}
