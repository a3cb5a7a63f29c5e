using Amazon.Runtime;
using Amazon.Runtime.Credentials;

namespace Veche.Hosting.Archiving;

/// <summary>Where the AWS endpoints, the region and the credentials come from. Tests supply their own, because the SDK caches them for the process.</summary>
/// <param name="Variable">Reads an environment variable; null when it is not set.</param>
/// <param name="FindCredentials">Resolves the credentials. It is called for every request, so that a changed profile takes effect.</param>
internal sealed record AwsEnvironment(Func<string, string?> Variable, Func<AWSCredentials> FindCredentials)
{
    private const string DefaultRegion = "us-east-1";
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The process's environment and the SDK's default credential chain.</summary>
    public static AwsEnvironment OfProcess { get; } =
        new(Environment.GetEnvironmentVariable, static () => DefaultAWSCredentialsIdentityResolver.GetCredentials());

    /// <summary>Sets the timeout, the trusted CAs and, when the environment names one, the endpoint.</summary>
    /// <param name="config">Of the service's client.</param>
    /// <param name="service">The suffix of the service's own endpoint variable: S3 or STS.</param>
    /// <exception cref="IOException">The endpoint is not an HTTP URL.</exception>
    public T Configure<T>(T config, string service)
        where T : ClientConfig
    {
        config.Timeout = RequestTimeout;
        config.HttpClientFactory = new AwsHttpClients(Variable("AWS_CA_BUNDLE") is { Length: > 0 } bundle ? bundle : null);
        string name = Variable($"AWS_ENDPOINT_URL_{service}") is null ? "AWS_ENDPOINT_URL" : $"AWS_ENDPOINT_URL_{service}";
        if (Variable(name) is not { } endpoint)
        {
            return config;
        }

        if (endpoint.Contains('@', StringComparison.Ordinal))
        {
            // The value is not quoted: it may hold a password.
            throw new IOException($"{name} must not contain a user or a password; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY instead");
        }

        if (!Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https") || url.Query.Length + url.Fragment.Length > 0)
        {
            throw new IOException($"{name} is '{endpoint}'; set it to a URL such as https://s3.example.com:9000, or unset it to use AWS");
        }

        config.ServiceURL = url.AbsoluteUri;
        config.AuthenticationRegion = Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION") ?? DefaultRegion;
        return config;
    }
}
