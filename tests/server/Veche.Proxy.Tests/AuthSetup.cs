using Google.Protobuf;
using Grpc.Core;
using Veche.Api;

namespace Veche.Proxy.Tests;

/// <summary>Users for tests; the password of each is its name.</summary>
internal static class AuthSetup
{
    /// <summary>One who may read a key, one who may not, and root.</summary>
    public static async Task EnableAsync(CallInvoker invoker, string reader, string stranger, string key)
    {
        var auth = new Auth.AuthClient(invoker);
        foreach (string user in new[] { "root", reader, stranger })
        {
            await auth.UserAddAsync(new AuthUserAddRequest { Name = user, Password = user });
        }

        await auth.RoleAddAsync(new AuthRoleAddRequest { Name = "root" });
        await auth.RoleAddAsync(new AuthRoleAddRequest { Name = "readers" });
        var permission = new Permission { Key = ByteString.CopyFromUtf8(key), PermType = Permission.Types.Type.Read };
        await auth.RoleGrantPermissionAsync(new AuthRoleGrantPermissionRequest { Name = "readers", Perm = permission });
        await auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = reader, Role = "readers" });
        await auth.AuthEnableAsync(new AuthEnableRequest());
    }

    public static async Task<Metadata> LogInAsync(CallInvoker invoker, string user) =>
        new() { { "token", (await new Auth.AuthClient(invoker).AuthenticateAsync(new AuthenticateRequest { Name = user, Password = user })).Token } };
}
