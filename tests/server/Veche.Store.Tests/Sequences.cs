namespace Veche.Store.Tests;

internal static class Sequences
{
    /// <summary>xUnit compares nested collections item by item through reflection, a ByteString too. Here it only describes a difference.</summary>
    public static void AssertEqual<T>(IReadOnlyList<T> expected, IReadOnlyList<T> actual)
    {
        if (!expected.SequenceEqual(actual))
        {
            Assert.Equal(expected, actual);
        }
    }
}
