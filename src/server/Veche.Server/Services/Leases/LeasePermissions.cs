using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Store;
using Veche.Store.Auth;

namespace Veche.Server.Leases;

/// <summary>A lease belongs to nobody; what somebody may do with it follows from the keys that hang on it.</summary>
internal static class LeasePermissions
{
    /// <summary>The names of keys are only told to those who may read the keys. Null when they take more than so many bytes of memory.</summary>
    /// <exception cref="Grpc.Core.RpcException">They may not, or the keys are too many for a response.</exception>
    public static IReadOnlyList<ByteString>? ReadKeys(KeyValueStore store, Caller? caller, long lease, long memoryBytes)
    {
        IReadOnlyList<ByteString>? keys;
        try
        {
            keys = store.KeysWithin(memoryBytes, lease);
        }
        catch (StoreException exception)
        {
            throw Errors.Of(store.CheckLeaseVisible(caller, lease) ?? exception.Error);
        }

        AuthView auth = store.Auth;
        Refuse(auth.CheckAdministrator(caller) is null ? null : First(keys ?? [], key => auth.CheckRead(caller, key, ByteString.Empty)));
        return keys;
    }

    /// <summary>That a lease is there is only told to those who may read its keys.</summary>
    /// <exception cref="Grpc.Core.RpcException">They may not.</exception>
    public static void RefuseUnlessMaySee(KeyValueStore store, Caller? caller, long lease)
    {
        AuthView auth = store.Auth;
        if (auth.CheckAdministrator(caller) is not null)
        {
            Refuse(store.CheckLeaseVisible(caller, lease));
        }
    }

    private static StoreError? First(IEnumerable<ByteString> keys, Func<ByteString, StoreError?> check) =>
        keys.Select(check).FirstOrDefault(static denied => denied is not null);

    private static void Refuse(StoreError? denied)
    {
        if (denied is not null)
        {
            throw Errors.Of(denied);
        }
    }
}
