using System.Globalization;

namespace Veche.Embedding.Testing.Checks;

/// <summary>The cultures of the members' processes.</summary>
internal static class Cultures
{
    private static readonly CultureInfo[] Installed = CultureInfo.GetCultures(CultureTypes.SpecificCultures);

    private static readonly CultureInfo[] All =
    [
        Create("tr-TR", decimalSeparator: ",", groupSeparator: ".", negativeSign: "-", date: "d.MM.yyyy", time: "HH:mm:ss"),
        Create("en-US", decimalSeparator: ".", groupSeparator: ",", negativeSign: "-", date: "M/d/yyyy", time: "h:mm:ss tt"),
        Create("sv-SE", decimalSeparator: ",", groupSeparator: "\u00A0", negativeSign: "\u2212", date: "yyyy-MM-dd", time: "HH:mm:ss"),
    ];

    public static CultureInfo Of(int member) => All[member % All.Length];

    /// <summary>The culture after a restart.</summary>
    public static CultureInfo? After(CultureInfo? culture) => culture is null ? null : Of(Array.FindIndex(All, one => ReferenceEquals(one, culture)) + 1);

    /// <summary>Makes a call in a culture; null keeps the test's own.</summary>
    public static T Call<T>(CultureInfo? culture, Func<T> call)
    {
        if (culture is null)
        {
            return call();
        }

        (CultureInfo formats, CultureInfo language) = (CultureInfo.CurrentCulture, CultureInfo.CurrentUICulture);
        CultureInfo.CurrentCulture = CultureInfo.CurrentUICulture = culture;
        try
        {
            return call();
        }
        finally
        {
            (CultureInfo.CurrentCulture, CultureInfo.CurrentUICulture) = (formats, language);
        }
    }

    /// <summary>Under InvariantGlobalization no culture is installed. The formats then still differ, but casing and sorting do not.</summary>
    private static CultureInfo Create(string name, string decimalSeparator, string groupSeparator, string negativeSign, string date, string time)
    {
        var culture = (CultureInfo)(Array.Find(Installed, installed => installed.Name == name) ?? CultureInfo.InvariantCulture).Clone();
        NumberFormatInfo numbers = culture.NumberFormat;
        numbers.NumberDecimalSeparator = numbers.CurrencyDecimalSeparator = numbers.PercentDecimalSeparator = decimalSeparator;
        numbers.NumberGroupSeparator = numbers.CurrencyGroupSeparator = numbers.PercentGroupSeparator = groupSeparator;
        numbers.NegativeSign = negativeSign;
        culture.DateTimeFormat.DateSeparator = $"{date.First(static c => !char.IsLetter(c))}";
        culture.DateTimeFormat.ShortDatePattern = date;
        culture.DateTimeFormat.LongTimePattern = time;
        return CultureInfo.ReadOnly(culture);
    }
}
