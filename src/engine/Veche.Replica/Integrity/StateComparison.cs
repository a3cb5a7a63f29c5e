namespace Veche.Replica;

/// <summary>How members compare what their state machines save. They also compare the results of typed commands, in any case.</summary>
public enum StateComparison
{
    /// <summary>
    /// Equal states may be saved in different orders. JSON is compared by its values; the order of a list counts only in an
    /// <see cref="ImmutableStateMachine{TState}"/>. Of any other format, only how often each byte occurs is compared.
    /// </summary>
    AnyOrder,

    /// <summary>Equal states are saved as equal bytes. This also finds values that have changed places.</summary>
    Exact,

    /// <summary>The saved state is not compared. For one that is compressed, encrypted, or a copy of a database's files.</summary>
    ResultsOnly,
}
