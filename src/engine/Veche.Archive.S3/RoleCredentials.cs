using System.Runtime.CompilerServices;
using Amazon.Runtime;
using Amazon.Runtime.SharedInterfaces;
using Amazon.SecurityToken;

namespace Veche.Hosting.Archiving;

/// <summary>
/// The environment's credentials, with roles assumed through an STS client that is created here. The SDK would load its own by reflection, which a native
/// build lacks. Its registry for such builds is global, and is not told which credentials a profile's role is assumed with.
/// </summary>
internal sealed class RoleCredentials : AWSCredentials
{
    private readonly AwsEnvironment _environment;
    private readonly AmazonSecurityTokenServiceConfig _sts;

    /// <summary>One replacement for each of the SDK's objects, because a replacement caches its session until shortly before that expires.</summary>
    private readonly ConditionalWeakTable<AWSCredentials, AWSCredentials> _replacements = [];

    /// <exception cref="IOException">The STS endpoint is not an HTTP URL.</exception>
    public RoleCredentials(AwsEnvironment environment)
    {
        _environment = environment;
        _sts = environment.Configure(new AmazonSecurityTokenServiceConfig(), "STS");
    }

    private AWSCredentials Current => _replacements.GetValue(_environment.FindCredentials(), Replace);

    public override ImmutableCredentials GetCredentials() => Current.GetCredentials();

    public override Task<ImmutableCredentials> GetCredentialsAsync() => Current.GetCredentialsAsync();

    private AWSCredentials Replace(AWSCredentials found) => found switch
    {
        AssumeRoleWithWebIdentityCredentials role => new WebIdentityRole(role, _sts),
        AssumeRoleAWSCredentials role => new ProfileRole(role, Replace(role.SourceCredentials), _sts),
        _ => found,
    };

    /// <summary>The base class reads the token file again for every session, so the token may be rotated.</summary>
    private sealed class WebIdentityRole(AssumeRoleWithWebIdentityCredentials role, AmazonSecurityTokenServiceConfig sts)
        : AssumeRoleWithWebIdentityCredentials(role.WebIdentityTokenFile, role.RoleArn, role.RoleSessionName)
    {
        protected override ICoreAmazonSTS CreateClient() => new AmazonSecurityTokenServiceClient(new AnonymousAWSCredentials(), sts);
    }

    private sealed class ProfileRole(AssumeRoleAWSCredentials role, AWSCredentials source, AmazonSecurityTokenServiceConfig sts)
        : AssumeRoleAWSCredentials(source, role.RoleArn, role.RoleSessionName, role.Options)
    {
        protected override CredentialsRefreshState GenerateNewCredentials()
        {
            using var client = new AmazonSecurityTokenServiceClient(SourceCredentials, sts);
            AssumeRoleImmutableCredentials session = ((ICoreAmazonSTS)client).CredentialsFromAssumeRoleAuthentication(RoleArn, RoleSessionName, Options);
            return new CredentialsRefreshState(session, session.Expiration);
        }

        protected override Task<CredentialsRefreshState> GenerateNewCredentialsAsync() => Task.Run(GenerateNewCredentials);
    }
}
