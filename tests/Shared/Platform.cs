using System.Security.Cryptography.X509Certificates;

namespace Veche.Tests;

/// <summary>What tests do differently on Windows and macOS.</summary>
internal static class Platform
{
    /// <summary>Skips the test on other systems.</summary>
    public static void NeedsLinux(string purpose) => Assert.SkipUnless(OperatingSystem.IsLinux(), $"Needs Linux for {purpose}.");

    /// <summary>Skips the test on Windows.</summary>
    public static void NeedsUnix(string purpose) => Assert.SkipWhen(OperatingSystem.IsWindows(), $"Needs Linux or macOS for {purpose}.");

    /// <summary>A symbolic link, which an ordinary user of Windows may not create.</summary>
    public static void Link(string path, string target)
    {
        NeedsUnix("symbolic links");
        File.CreateSymbolicLink(path, target);
    }

    /// <summary>Every write to this path fails with ENOSPC.</summary>
    public static void LinkToFullDevice(string path)
    {
        NeedsLinux("/dev/full");
        File.CreateSymbolicLink(path, "/dev/full");
    }

    /// <summary>TLS on Windows cannot use a key that is only in memory.</summary>
    public static X509Certificate2 ForTls(this X509Certificate2 certificate) =>
        OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null) : certificate;
}
