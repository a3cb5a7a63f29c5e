namespace Veche.Client;

/// <summary>
/// Users, roles and permissions. While authentication is enabled, most calls need the role <c>root</c>. A change is not retried once it may have started,
/// and then throws <see cref="VecheOutcomeUnknownException"/>.
/// </summary>
public interface IVecheAuth
{
    /// <summary>Enables authentication. The user <c>root</c> must exist and have the role <c>root</c>.</summary>
    Task EnableAsync(CancellationToken cancellationToken = default);

    /// <summary>Disables authentication.</summary>
    Task DisableAsync(CancellationToken cancellationToken = default);

    /// <summary>Reads whether authentication is enabled. etcd 3.4 does not implement it.</summary>
    Task<AuthStatus> GetStatusAsync(CancellationToken cancellationToken = default);

    /// <summary>Adds a user without roles.</summary>
    /// <param name="user">The user's name.</param>
    /// <param name="password">The password; null for a user who authenticates only with a client certificate.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task AddUserAsync(string user, string? password, CancellationToken cancellationToken = default);

    /// <summary>Deletes a user.</summary>
    Task DeleteUserAsync(string user, CancellationToken cancellationToken = default);

    /// <summary>Changes a user's password. Clients with the old one, this one included, fail at their next login.</summary>
    Task ChangePasswordAsync(string user, string password, CancellationToken cancellationToken = default);

    /// <summary>Lists the names of all users.</summary>
    Task<IReadOnlyList<string>> ListUsersAsync(CancellationToken cancellationToken = default);

    /// <summary>Lists a user's roles.</summary>
    Task<IReadOnlyList<string>> GetUserRolesAsync(string user, CancellationToken cancellationToken = default);

    /// <summary>Grants a role to a user.</summary>
    Task GrantRoleAsync(string user, string role, CancellationToken cancellationToken = default);

    /// <summary>Revokes a role from a user.</summary>
    Task RevokeRoleAsync(string user, string role, CancellationToken cancellationToken = default);

    /// <summary>Adds a role without permissions.</summary>
    Task AddRoleAsync(string role, CancellationToken cancellationToken = default);

    /// <summary>Deletes a role, and revokes it from all users.</summary>
    Task DeleteRoleAsync(string role, CancellationToken cancellationToken = default);

    /// <summary>Lists the names of all roles.</summary>
    Task<IReadOnlyList<string>> ListRolesAsync(CancellationToken cancellationToken = default);

    /// <summary>Lists a role's permissions.</summary>
    Task<IReadOnlyList<KeyPermission>> GetPermissionsAsync(string role, CancellationToken cancellationToken = default);

    /// <summary>Grants a role access to a range, replacing its permission for exactly this range.</summary>
    Task GrantPermissionAsync(string role, KeyRange range, KeyAccess access, CancellationToken cancellationToken = default);

    /// <summary>Revokes a role's permission for exactly this range.</summary>
    Task RevokePermissionAsync(string role, KeyRange range, CancellationToken cancellationToken = default);
}

/// <summary>What a permission allows.</summary>
public enum KeyAccess
{
    /// <summary>Reading and watching.</summary>
    Read,

    /// <summary>Writing and deleting.</summary>
    Write,

    /// <summary>Reading, watching, writing and deleting.</summary>
    ReadWrite,
}

/// <summary>A role's permission.</summary>
/// <param name="Range">The keys that it covers.</param>
/// <param name="Access">What it allows.</param>
public sealed record KeyPermission(KeyRange Range, KeyAccess Access);

/// <summary>The state of authentication.</summary>
/// <param name="IsEnabled">True when calls must be authenticated.</param>
/// <param name="Revision">Grows with every change of users, roles or permissions.</param>
public sealed record AuthStatus(bool IsEnabled, ulong Revision);
