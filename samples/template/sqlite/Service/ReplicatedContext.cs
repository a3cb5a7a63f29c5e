using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.ValueGeneration;
using Veche.Replica;

namespace VecheApp;

// Takes generated keys from the command. EF Core would draw another Guid at each member.
public abstract class ReplicatedContext(SqliteConnection database, CommandContext? command)
    : DbContext(new DbContextOptionsBuilder().UseSqlite(database).ReplaceService<IValueGeneratorSelector, Selector>().Options)
{
    private Guid NewId() => command?.NewId() ?? throw new InvalidOperationException("Pass the handler's CommandContext to a context that adds rows.");

    private sealed class Selector(ValueGeneratorSelectorDependencies dependencies) : RelationalValueGeneratorSelector(dependencies)
    {
        protected override ValueGenerator? FindForType(IProperty property, ITypeBase typeBase, Type clrType) => base.FindForType(property, typeBase, clrType) switch
        {
            ValueGenerator<Guid> { GeneratesTemporaryValues: false } => new Generator<Guid>(id => id),
            StringValueGenerator => new Generator<string>(id => id.ToString()),
            BinaryValueGenerator => new Generator<byte[]>(id => id.ToByteArray()),
            var other => other,
        };
    }

    private sealed class Generator<T>(Func<Guid, T> convert) : ValueGenerator<T>
    {
        public override bool GeneratesTemporaryValues => false;

        public override T Next(EntityEntry entry) => convert(((ReplicatedContext)entry.Context).NewId());
    }
}
