using Google.Protobuf;
using Veche.Api;
using Veche.Api.Replication;

namespace Veche.Store.Auth;

/// <summary>Users and roles that come from a standby's source.</summary>
internal sealed partial class AuthWriter
{
    /// <summary>Replaces all users and roles. Tokens end: a name may be another user's now.</summary>
    public void Replace(SourceUsers source)
    {
        foreach (string name in Current.Users.Keys)
        {
            engine.Batch.Delete(AuthKeys.User(name));
        }

        foreach (string name in Current.Roles.Keys)
        {
            engine.Batch.Delete(AuthKeys.Role(name));
        }

        var users = AuthView.Empty.Users.ToBuilder();
        foreach (User user in source.Users)
        {
            users[user.Name.ToStringUtf8()] = user;
            engine.Batch.Put(AuthKeys.User(user.Name.ToStringUtf8()), user.ToByteArray());
        }

        var roles = AuthView.Empty.Roles.ToBuilder();
        foreach (Role role in source.Roles)
        {
            roles[role.Name.ToStringUtf8()] = role;
            engine.Batch.Put(AuthKeys.Role(role.Name.ToStringUtf8()), role.ToByteArray());
        }

        Keep(new AuthView(source.IsEnabled, Math.Max(source.Revision, AuthView.FirstRevision), users.ToImmutable(), roles.ToImmutable()));
        _told.Add(static observer => observer.Reset());
    }
}
