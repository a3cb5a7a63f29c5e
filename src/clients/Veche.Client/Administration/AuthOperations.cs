using Grpc.Core;
using Veche.Api;

namespace Veche.Client;

/// <summary>etcd's Auth service.</summary>
internal sealed class AuthOperations(VecheClient client) : IVecheAuth
{
    public Task EnableAsync(CancellationToken cancellationToken = default) =>
        ChangeAsync("auth enable", static (auth, call) => auth.AuthEnableAsync(new(), call), cancellationToken);

    public Task DisableAsync(CancellationToken cancellationToken = default) =>
        ChangeAsync("auth disable", static (auth, call) => auth.AuthDisableAsync(new(), call), cancellationToken);

    public async Task<AuthStatus> GetStatusAsync(CancellationToken cancellationToken = default)
    {
        AuthStatusResponse status = await QueryAsync("auth status", static (auth, call) => auth.AuthStatusAsync(new(), call), cancellationToken)
            .ConfigureAwait(false);
        return new AuthStatus(status.Enabled, status.AuthRevision);
    }

    public Task AddUserAsync(string user, string? password, CancellationToken cancellationToken = default)
    {
        var request = new AuthUserAddRequest { Name = user, Password = password ?? string.Empty, Options = new() { NoPassword = password is null } };
        return ChangeAsync("user add", (auth, call) => auth.UserAddAsync(request, call), cancellationToken);
    }

    public Task DeleteUserAsync(string user, CancellationToken cancellationToken = default) =>
        ChangeAsync("user delete", (auth, call) => auth.UserDeleteAsync(new() { Name = user }, call), cancellationToken);

    public Task ChangePasswordAsync(string user, string password, CancellationToken cancellationToken = default) =>
        ChangeAsync("user passwd", (auth, call) => auth.UserChangePasswordAsync(new() { Name = user, Password = password }, call), cancellationToken);

    public async Task<IReadOnlyList<string>> ListUsersAsync(CancellationToken cancellationToken = default) =>
        [.. (await QueryAsync("user list", static (auth, call) => auth.UserListAsync(new(), call), cancellationToken).ConfigureAwait(false)).Users];

    public async Task<IReadOnlyList<string>> GetUserRolesAsync(string user, CancellationToken cancellationToken = default) =>
        [.. (await QueryAsync("user get", (auth, call) => auth.UserGetAsync(new() { Name = user }, call), cancellationToken).ConfigureAwait(false)).Roles];

    public Task GrantRoleAsync(string user, string role, CancellationToken cancellationToken = default) =>
        ChangeAsync("user grant-role", (auth, call) => auth.UserGrantRoleAsync(new() { User = user, Role = role }, call), cancellationToken);

    public Task RevokeRoleAsync(string user, string role, CancellationToken cancellationToken = default) =>
        ChangeAsync("user revoke-role", (auth, call) => auth.UserRevokeRoleAsync(new() { Name = user, Role = role }, call), cancellationToken);

    public Task AddRoleAsync(string role, CancellationToken cancellationToken = default) =>
        ChangeAsync("role add", (auth, call) => auth.RoleAddAsync(new() { Name = role }, call), cancellationToken);

    public Task DeleteRoleAsync(string role, CancellationToken cancellationToken = default) =>
        ChangeAsync("role delete", (auth, call) => auth.RoleDeleteAsync(new() { Role = role }, call), cancellationToken);

    public async Task<IReadOnlyList<string>> ListRolesAsync(CancellationToken cancellationToken = default) =>
        [.. (await QueryAsync("role list", static (auth, call) => auth.RoleListAsync(new(), call), cancellationToken).ConfigureAwait(false)).Roles];

    public async Task<IReadOnlyList<KeyPermission>> GetPermissionsAsync(string role, CancellationToken cancellationToken = default)
    {
        AuthRoleGetResponse found = await QueryAsync("role get", (auth, call) => auth.RoleGetAsync(new() { Role = role }, call), cancellationToken)
            .ConfigureAwait(false);

        // KeyAccess has the numbers of the API.
        return [.. found.Perm.Select(static one => new KeyPermission(new KeyRange(new Bytes(one.Key), new Bytes(one.RangeEnd)), (KeyAccess)one.PermType))];
    }

    public Task GrantPermissionAsync(string role, KeyRange range, KeyAccess access, CancellationToken cancellationToken = default)
    {
        if (!Enum.IsDefined(access))
        {
            throw new ArgumentOutOfRangeException(nameof(access));
        }

        var request = new AuthRoleGrantPermissionRequest
        {
            Name = role,
            Perm = new Permission { Key = range.Start.Raw, RangeEnd = range.End.Raw, PermType = (Permission.Types.Type)access },
        };
        return ChangeAsync("role grant-permission", (auth, call) => auth.RoleGrantPermissionAsync(request, call), cancellationToken);
    }

    public Task RevokePermissionAsync(string role, KeyRange range, CancellationToken cancellationToken = default)
    {
        var request = new AuthRoleRevokePermissionRequest { Role = role, Key = range.Start.Raw, RangeEnd = range.End.Raw };
        return ChangeAsync("role revoke-permission", (auth, call) => auth.RoleRevokePermissionAsync(request, call), cancellationToken);
    }

    private Task<T> QueryAsync<T>(string operation, Func<Auth.AuthClient, CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellationToken) =>
        client.QueryAsync(operation, (member, options) => call(new Auth.AuthClient(member), options), cancellationToken);

    private Task<T> ChangeAsync<T>(string operation, Func<Auth.AuthClient, CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellationToken) =>
        client.ChangeAsync(operation, (member, options) => call(new Auth.AuthClient(member), options), cancellationToken);
}
