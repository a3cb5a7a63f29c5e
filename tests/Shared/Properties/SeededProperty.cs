using System.Globalization;
using CsCheck;

namespace Veche.Tests;

/// <summary>
/// Checks a property on the same inputs in every run. CsCheck's own <c>seed:</c> fixes only the first input, and draws the others by the clock.
/// <c>VECHE_FIRST_SEED</c> selects other inputs; the stage <c>fresh-seeds</c> sets it for the tests of the category <c>Property</c>.
/// </summary>
internal static class SeededProperty
{
    private static readonly ulong Seed =
        Environment.GetEnvironmentVariable("VECHE_FIRST_SEED") is { Length: > 0 } seed ? ulong.Parse(seed, CultureInfo.InvariantCulture) : 1;

    public static void ForAll<T>(this Gen<T> inputs, Action<T> assert, int iterations = 100)
    {
        var random = new PCG(1, Seed);
        for (int i = 0; i < iterations; i++)
        {
            ulong before = random.State;
            T input = inputs.Generate(random, null, out _);
            try
            {
                assert(input);
            }
            catch (Exception)
            {
                // CsCheck begins with the input that failed, and reports the smallest failing one that it finds.
                inputs.Sample(assert, seed: random.ToString(before), iter: iterations);
                throw;
            }
        }
    }
}
