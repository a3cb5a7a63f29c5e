using Veche.Api;
using Veche.Api.Commands;

namespace Veche.Simulation.Clients;

/// <summary>Operations of clients as the commands that go through the log.</summary>
internal static class Commands
{
    /// <summary>The command of a write.</summary>
    /// <param name="operation">The write.</param>
    /// <param name="session">The session that it opens, where it opens one.</param>
    /// <param name="leaseTtlSeconds">Time to live of the lease that it grants, where it grants one.</param>
    public static Command Of(Operation operation, long session, int leaseTtlSeconds)
    {
        switch (operation.Kind)
        {
            case OperationKind.Put or OperationKind.PutWithLease:
                return new Command { Put = Put(operation.Key, operation) };
            case OperationKind.Delete:
                return new Command { DeleteRange = new DeleteRangeRequest { Key = KeyNames.Bytes(operation.Key) } };
            case OperationKind.CompareAndSet:
                var txn = new TxnRequest();
                txn.Compare.Add(operation.Expected == 0
                    ? new Compare
                    {
                        Key = KeyNames.Bytes(operation.Key),
                        Target = Compare.Types.CompareTarget.Mod,
                        ModRevision = 0,
                        Result = Compare.Types.CompareResult.Equal
                    }
                    : new Compare
                    {
                        Key = KeyNames.Bytes(operation.Key),
                        Target = Compare.Types.CompareTarget.Value,
                        Value = ValueBytes.Of(operation.Expected),
                        Result = Compare.Types.CompareResult.Equal
                    });
                txn.Success.Add(new RequestOp { RequestPut = Put(operation.Key, operation) });
                return new Command { Txn = txn };
            case OperationKind.PutTwo:
                var two = new TxnRequest();
                two.Success.Add(new RequestOp { RequestPut = Put(operation.Key, operation) });
                if (operation.SecondKey != operation.Key)
                {
                    two.Success.Add(new RequestOp { RequestPut = Put(operation.SecondKey, operation) });
                }

                return new Command { Txn = two };
            case OperationKind.Transact:
                return new Command { Txn = (TxnRequest)operation.Request! };
            case OperationKind.DeleteMany:
                return new Command { DeleteRange = (DeleteRangeRequest)operation.Request! };
            case OperationKind.PutOver:
                return new Command { Put = (PutRequest)operation.Request! };
            case OperationKind.OpenSession:
                return new Command { Session = new SessionCommand { Open = new SessionCommand.Types.Open { Id = session } } };
            case OperationKind.LeaseGrant:
                return new Command { LeaseGrant = new LeaseGrantRequest { ID = operation.Lease, TTL = leaseTtlSeconds } };
            case OperationKind.LeaseRevoke:
                return new Command { LeaseRevoke = new LeaseRevokeRequest { ID = operation.Lease } };
            default:
                return new Command { Compact = new CompactionRequest { Revision = operation.AtRevision } };
        }
    }

    private static PutRequest Put(int key, Operation operation) =>
        new() { Key = KeyNames.Bytes(key), Value = ValueBytes.Of(operation.Value), Lease = operation.Lease };
}
