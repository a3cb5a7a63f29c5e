using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.BulkUpdates;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.TestUtilities;
using Microsoft.EntityFrameworkCore.Update;
using Xunit.Abstractions;

namespace Veche.EfCore.Specification;

public sealed class ConferencePlanner(ConferencePlanner.Data data) : ConferencePlannerTestBase<ConferencePlanner.Data>(data)
{
    protected override void UseTransaction(DatabaseFacade facade, IDbContextTransaction transaction) => facade.UseTransaction(transaction.GetDbTransaction());

    public sealed class Data : ConferencePlannerFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class MusicStore(MusicStore.Data data) : MusicStoreTestBase<MusicStore.Data>(data)
{
    public sealed class Data : MusicStoreFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class GraphUpdates(GraphUpdates.Data data) : GraphUpdatesTestBase<GraphUpdates.Data>(data)
{
    protected override void UseTransaction(DatabaseFacade facade, IDbContextTransaction transaction) => facade.UseTransaction(transaction.GetDbTransaction());

    public sealed class Data : GraphUpdatesFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;

        protected override string StoreName => "any";
    }
}

public sealed class FieldMapping(FieldMapping.Data data) : FieldMappingTestBase<FieldMapping.Data>(data)
{
    protected override void UseTransaction(DatabaseFacade facade, IDbContextTransaction transaction) => facade.UseTransaction(transaction.GetDbTransaction());

    public sealed class Data : FieldMappingFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class Constructors(Constructors.Data data) : WithConstructorsTestBase<Constructors.Data>(data)
{
    protected override void UseTransaction(DatabaseFacade facade, IDbContextTransaction transaction) => facade.UseTransaction(transaction.GetDbTransaction());

    public sealed class Data : WithConstructorsFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class ManyToMany(ManyToMany.Data data) : ManyToManyTrackingRelationalTestBase<ManyToMany.Data>(data)
{
    public sealed class Data : ManyToManyTrackingRelationalFixture
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class PropertyValues(PropertyValues.Data data) : PropertyValuesRelationalTestBase<PropertyValues.Data>(data)
{
    public sealed class Data : PropertyValuesRelationalFixture
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class ComplexTypes(ComplexTypes.Data data, ITestOutputHelper output) : ComplexTypesTrackingRelationalTestBase<ComplexTypes.Data>(data, output)
{
    public sealed class Data : RelationalFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class JsonCollections(JsonCollections.Data data) : ComplexCollectionJsonUpdateTestBase<JsonCollections.Data>(data)
{
    public sealed class Data : ComplexCollectionJsonUpdateFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class BulkUpdates(BulkUpdates.Data data, ITestOutputHelper output) : TPHInheritanceBulkUpdatesTestBase<BulkUpdates.Data>(data, output)
{
    public sealed class Data : TPHInheritanceBulkUpdatesFixture
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}
