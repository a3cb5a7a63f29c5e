using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Update;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>
/// Has <c>SaveChanges</c> use a transaction for a single statement too. Its commit would otherwise be inside a reader, where no interceptor is called.
/// </summary>
internal sealed class BatchFactory(ModificationCommandBatchFactoryDependencies dependencies) : IModificationCommandBatchFactory
{
    public ModificationCommandBatch Create() => new Batch(dependencies);

    private sealed class Batch(ModificationCommandBatchFactoryDependencies dependencies) : SingularModificationCommandBatch(dependencies)
    {
        public override bool RequiresTransaction =>
            base.RequiresTransaction || !Dependencies.CurrentContext.Context.Database.GetDbConnection().IsInTransaction();
    }
}
