using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Query;
using Microsoft.EntityFrameworkCore.TestUtilities;

namespace Veche.EfCore.Specification;

public sealed class Load(Load.Data data) : LoadTestBase<Load.Data>(data)
{
    public sealed class Data : LoadFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class Navigations(Navigations.Data data) : ComplexNavigationsQueryRelationalTestBase<Navigations.Data>(data)
{
    public sealed class Data : ComplexNavigationsQueryRelationalFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class SplitQueries(SplitQueries.Data data) : ComplexNavigationsCollectionsSplitQueryRelationalTestBase<SplitQueries.Data>(data)
{
    public sealed class Data : ComplexNavigationsQueryRelationalFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class Owned(Owned.Data data) : OwnedQueryRelationalTestBase<Owned.Data>(data)
{
    public sealed class Data : RelationalOwnedQueryFixture
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class Inheritance(Inheritance.Data data) : InheritanceRelationshipsQueryRelationalTestBase<Inheritance.Data>(data)
{
    public sealed class Data : InheritanceRelationshipsQueryRelationalFixture
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class GroupBy(GroupBy.Data data) : Ef6GroupByTestBase<GroupBy.Data>(data)
{
    public sealed class Data : Ef6GroupByFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}
