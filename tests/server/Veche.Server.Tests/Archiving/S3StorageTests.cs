using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Veche.Hosting.Archiving;

namespace Veche.Server.Tests.Archiving;

/// <summary>Assumed roles, Object Lock and endpoints. Every endpoint is the mock, and the SDK's search for credentials does not run.</summary>
public sealed class S3StorageTests : IAsyncLifetime
{
    private const string Role = "arn:aws:iam::000000000000:role/";

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-s3-").FullName;
    private AwsMock _aws = null!;

    static S3StorageTests() => Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");

    private string TokenFile => Path.Combine(_directory, "token");

    public async ValueTask InitializeAsync()
    {
        _aws = await AwsMock.StartAsync();
        await File.WriteAllTextAsync(TokenFile, "token");
    }

    public async ValueTask DisposeAsync()
    {
        await _aws.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData("keys", "PUT by user", "PUT by user")]
    [InlineData("role", "AssumeRole a by user", "PUT by a", "PUT by a")]
    [InlineData("web", "AssumeRoleWithWebIdentity w by token", "PUT by w", "PUT by w")]
    [InlineData("chain", "AssumeRoleWithWebIdentity w by token", "AssumeRole c by w", "PUT by c", "PUT by c")]
    public async Task A_locked_bucket_is_written_with_the_role_which_is_assumed_once(string profile, params string[] requests)
    {
        using S3Storage storage = Open(profile);
        await WriteAsync(storage);
        await WriteAsync(storage);
        Assert.Equal(requests, _aws.Requests);
    }

    [Fact]
    public async Task A_session_that_is_about_to_expire_is_renewed_with_the_rotated_token()
    {
        _aws.SessionLifetime = TimeSpan.FromMinutes(10);
        using S3Storage storage = Open("web");
        await WriteAsync(storage);
        await File.WriteAllTextAsync(TokenFile + ".new", "rotated", TestContext.Current.CancellationToken);
        File.Move(TokenFile + ".new", TokenFile, overwrite: true);
        for (int writes = 0; !_aws.Requests.Contains("AssumeRoleWithWebIdentity w by rotated"); writes++)
        {
            Assert.InRange(writes, 0, 10_000);
            await WriteAsync(storage);
        }
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("forbidden", "not authorized to assume the role")]
    [InlineData("lost-token", "no-such-token")]
    public async Task A_role_that_cannot_be_assumed_fails_with_the_cause(string profile, string cause)
    {
        using S3Storage storage = Open(profile);
        Assert.Contains(cause, (await Assert.ThrowsAsync<IOException>(() => WriteAsync(storage))).Message, StringComparison.Ordinal);
        Assert.Empty(_aws.Requests);
    }

    [Fact]
    public async Task Deleting_a_locked_object_fails_with_the_cause()
    {
        using S3Storage storage = Open("keys");
        IOException refusal = await Assert.ThrowsAsync<IOException>(() => storage.DeleteAsync("a/b/c", TestContext.Current.CancellationToken));
        Assert.Contains("object lock", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("AWS_ENDPOINT_URL", "127.0.0.1:9000")]
    [InlineData("AWS_ENDPOINT_URL", "localhost:9000")]
    [InlineData("AWS_ENDPOINT_URL", "")]
    [InlineData("AWS_ENDPOINT_URL", "http://")]
    [InlineData("AWS_ENDPOINT_URL", "/var/run/s3")]
    [InlineData("AWS_ENDPOINT_URL", "http://user:hunter2@127.0.0.1")]
    [InlineData("AWS_ENDPOINT_URL_S3", "s3://127.0.0.1")]
    [InlineData("AWS_ENDPOINT_URL_S3", "http://127.0.0.1:99999")]
    [InlineData("AWS_ENDPOINT_URL_STS", "\"http://127.0.0.1\"")]
    public void An_endpoint_that_is_no_URL_is_refused_by_the_name_of_its_variable(string variable, string value)
    {
        string message = Assert.Throws<IOException>(() => Open("keys", (variable, value))).Message;
        Assert.StartsWith(variable + " ", message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    private static Task WriteAsync(S3Storage storage) => storage.WriteAsync("a/b/c", new byte[] { 1, 2, 3 }, TestContext.Current.CancellationToken);

    private S3Storage Open(string profile, (string Name, string Value) variable = default)
    {
        string file = Path.Combine(_directory, "credentials");
        File.WriteAllText(file, $"""
            [keys]
            aws_access_key_id = user
            aws_secret_access_key = secret
            [role]
            role_arn = {Role}a
            source_profile = keys
            [web]
            role_arn = {Role}w
            web_identity_token_file = {TokenFile}
            [chain]
            role_arn = {Role}c
            source_profile = web
            [forbidden]
            role_arn = {Role}forbidden
            source_profile = keys
            [lost-token]
            role_arn = {Role}w
            web_identity_token_file = {Path.Combine(_directory, "no-such-token")}
            """);
        Assert.True(new CredentialProfileStoreChain(file).TryGetAWSCredentials(profile, out AWSCredentials credentials));
        string? Variable(string name) => name == variable.Name ? variable.Value : name == "AWS_ENDPOINT_URL" ? _aws.Url : null;
        return new S3Storage("s3://bucket/folder", new AwsEnvironment(Variable, () => credentials));
    }
}
