using Veche.Api;
using Veche.Remote;
using Veche.Server.Semantics;
using Veche.Store.Auth;

namespace Veche.Cli.Rollbacks;

/// <summary>
/// What the users in a rollback file may write now. Permissions are checked when an entry is applied, so one that was rolled back may never have been
/// allowed, and the operator who writes it again must not lend it root's rights.
/// </summary>
internal sealed class WriterPermissions(Connection connection)
{
    private static readonly Permission Everything = new() { PermType = Permission.Types.Type.Write, RangeEnd = Google.Protobuf.ByteString.CopyFrom(0) };

    private readonly Dictionary<string, List<Permission>> _granted = [];
    private readonly Dictionary<string, string> _failures = [];

    public async Task AskAsync(IEnumerable<RollbackRecord> records, CancellationToken cancellationToken)
    {
        foreach (string user in records.Select(static record => record.User).OfType<string>().Distinct())
        {
            try
            {
                _granted[user] = await AskAsync(user, cancellationToken).ConfigureAwait(false);
            }
            catch (CommandFailedException exception) when (exception.Message.Contains("name not found", StringComparison.Ordinal))
            {
                _failures[user] = exception.Message;
            }
        }
    }

    /// <summary>Null when the record's user may write its key, or it has no user.</summary>
    public string? WhyNot(RollbackRecord record)
    {
        if (record.User is not { } user || _granted.GetValueOrDefault(user)?.Exists(permission => Allows(permission, record.KeyBytes)) == true)
        {
            return null;
        }

        return $"left alone: user {SafeText.Name(user)} may not write it" + (_failures.TryGetValue(user, out string? why) ? $" ({why})" : string.Empty);
    }

    private static bool Allows(Permission permission, ReadOnlySpan<byte> key)
    {
        if (permission.PermType is not (Permission.Types.Type.Write or Permission.Types.Type.Readwrite))
        {
            return false;
        }

        ReadOnlySpan<byte> end = permission.RangeEnd.Span;
        int order = key.SequenceCompareTo(permission.Key.Span);
        return end.IsEmpty ? order == 0 : order >= 0 && (end is [0] || key.SequenceCompareTo(end) < 0);
    }

    private async Task<List<Permission>> AskAsync(string name, CancellationToken cancellationToken)
    {
        AuthUserGetResponse user = await connection.ReadAsync(
            (member, options) => new Auth.AuthClient(member).UserGetAsync(new() { Name = name }, options), Need.Root, cancellationToken).ConfigureAwait(false);
        if (user.Roles.Contains(AuthView.Root))
        {
            return [Everything];
        }

        List<Permission> all = [];
        foreach (string role in user.Roles)
        {
            AuthRoleGetResponse granted = await connection.ReadAsync(
                (member, options) => new Auth.AuthClient(member).RoleGetAsync(new() { Role = role }, options),
                Need.Root,
                cancellationToken).ConfigureAwait(false);
            all.AddRange(granted.Perm);
        }

        return all;
    }
}
