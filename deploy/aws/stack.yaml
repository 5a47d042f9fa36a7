# Printed by millrace aws template. The steps: docs/operations/aws.md.
AWSTemplateFormatVersion: "2010-09-09"
Description: Millrace in three availability zones

Parameters:
@VPC_PARAMETERS@
  ImageId:
    # Not "the latest" from Parameter Store: that would replace all nodes at the first update after a new image.
    Type: String
    Default: ""
    AllowedPattern: (ami-[0-9a-f]+)?
    Description: "Debian 12 or 13, for the processor of InstanceType. Empty: the newest Debian 13 at the stack's creation"
  InstanceType: {Type: String, Default: m7i.large, Description: A type with the Nitro system}
  PackageUrl:
    Type: String
    AllowedPattern: s3://[a-z0-9.-]+/[A-Za-z0-9/_.+~-]+\.deb
    ConstraintDescription: has to be s3://BUCKET/NAME.deb, without blanks or quotes
    Description: The package for the image's release and processor, with the version in its name
  VolumeGiB: {Type: Number, Default: 500, MinValue: 10}
  VolumeMiBps: {Type: Number, Default: 125, MinValue: 125}
  VolumeIops: {Type: Number, Default: 3000, MinValue: 3000}
  DomainName:
    Type: String
    Default: millrace.internal
    AllowedPattern: "[a-z0-9-]+(\\.[a-z0-9-]+)+"
    Description: Node N is bN.DomainName. One name for each cluster in a VPC; it cannot change later
  ExistingBucket:
    Type: String
    Default: ""
    AllowedPattern: ([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])?
    Description: "The name of a bucket in this region, in place of the stack's own. Warning: a change does not move records or backups"
  RoleIssuers:
    # The lookahead rejects a repeated account or URL. A node would refuse it only after it has replaced its instance.
    Type: String
    Default: ""
    AllowedPattern: '(?!.*([0-9]{12}=|//[^,]+(?=,)).*\1)([0-9]{12}=https://[a-z0-9.-]+(,|$)){0,40}'
    ConstraintDescription: has to be up to 40 of ACCOUNT=https://HOST, with commas and no blanks, each account and host once
    Description: ACCOUNT=ISSUER_URL,... of the accounts whose roles may authenticate
  RoleAudience: {Type: String, Default: "", AllowedPattern: "[A-Za-z0-9:/._-]{0,200}", Description: "Of the roles' tokens. Empty: the stack's name"}
  NodePolicyArns:
    Type: String
    Default: ""
    AllowedPattern: (arn:[^, ]+:policy/[^, ]+(,(?!$)|$))*
    Description: Managed policies for the nodes' role, separated by commas
  Settings:
    # cli/aws/stack_settings.cc reads the names that belong to the stack from this pattern.
    Type: String
    Default: ""
    MaxLength: 3800
    AllowedPattern: '(?![\s\S]*\{\{)(?![\s\S]*(^|\s)((node|broker)\.id|broker\.rack|log\.dirs?|(advertised\.)?listeners|listener\.(security\.protocol\.map|name\.(nodes|controller)\.[^=\s]*)|controller\.(listener\.names|quorum\.(voters|bootstrap\.servers|auto\.join\.enable))|authorizer\.class\.name|ssl\.principal\.mapping\.rules|millrace\.(http\.listener|s3\.url|peer\.tls\.[^=\s]*))=)[\s\S]*'
    ConstraintDescription: has two opening braces, or a setting that belongs to the stack; see docs/operations/aws.md
    Description: NAME=VALUE for the nodes' file, separated by blanks
  MaintenanceWindow:
    Type: String
    Default: ""
    AllowedPattern: '(((mon|tue|wed|thu|fri|sat|sun):)?([01]\d|2[0-3]):[0-5]\d-([01]\d|2[0-3]):[0-5]\d)?'
    Description: "When nodes reboot for security updates, in UTC: sun:03:00-05:00 or 03:00-05:00. Empty: never"
  VolumeGiBMax: {Type: Number, Default: 0, MinValue: 0, MaxValue: 65536, Description: A volume that is 75 % full grows up to this size}
  LogDays: {Type: Number, Default: 0, AllowedValues: [0, 1, 3, 7, 14, 30, 90, 180, 365], Description: "How long CloudWatch keeps the logs. 0: none are sent"}
  ClientCidrs: {Type: String, Default: "", AllowedPattern: "([0-9.]+/[1-9][0-9]?(,(?!$)|$))*", Description: Networks that reach port 9092}
  MonitoringCidrs: {Type: String, Default: "", AllowedPattern: "([0-9.]+/[1-9][0-9]?(,(?!$)|$))*", Description: Networks that reach port 9644}
  ClientVpcIds: {Type: String, Default: "", AllowedPattern: "(([a-z0-9-]+:)?vpc-[0-9a-f]+(,(?!$)|$))*", Description: "[REGION:]VPC,... that resolve the nodes' names"}
  PermissionsBoundary: {Type: String, Default: "", AllowedPattern: "(arn:[^ ]+:policy/[^ ]+)?", Description: A policy for both roles}
  ResetParameters: {Type: String, Default: "", AllowedPattern: "[A-Za-z0-9,]*", Description: Parameters that this update may return to their defaults}
@PARAMETERS@

Rules:
@VPC_RULES@

Conditions:
  ChoosesImage: !Equals [!Ref ImageId, ""]
  MakesBucket: !Equals [!Ref ExistingBucket, ""]
  NoNodePolicies: !Equals [!Ref NodePolicyArns, ""]
  NoBoundary: !Equals [!Ref PermissionsBoundary, ""]
  KeepsLogs: !Not [!Equals [!Ref LogDays, "0"]]
@VPC_CONDITIONS@
@CONDITIONS@

Resources:
  # Nine nodes have to fit into 51,200 bytes, hence the compact style and the indent of one space.
  #
  # Whatever an update could harm depends on Guard, which refuses the update first: custom_resources.py.
  Guard:
   Type: Custom::Guard
   Properties:
    ServiceToken: !GetAtt Function.Arn
    ServiceTimeout: 300
    Values: !Sub |
     DomainName=${DomainName}
     ZoneA=${ZoneA}
     ZoneB=${ZoneB}
     ZoneC=${ZoneC}
@VPC_GUARDED@
     ImageId=${ImageId}
     InstanceType=${InstanceType}
     VolumeGiB=${VolumeGiB}
     VolumeMiBps=${VolumeMiBps}
     VolumeIops=${VolumeIops}
     VolumeGiBMax=${VolumeGiBMax}
     RoleIssuers=${RoleIssuers}
     RoleAudience=${RoleAudience}
     NodePolicyArns=${NodePolicyArns}
     MaintenanceWindow=${MaintenanceWindow}
     LogDays=${LogDays}
     ClientCidrs=${ClientCidrs}
     MonitoringCidrs=${MonitoringCidrs}
     ClientVpcIds=${ClientVpcIds}
     PermissionsBoundary=${PermissionsBoundary}
     ResetParameters=${ResetParameters}
    Settings: !Ref Settings
    Nodes:
@GUARDED@

@VPC_RESOURCES@
  Names:
   Type: AWS::Route53::HostedZone
   DependsOn: Guard
   DeletionPolicy: Delete
   UpdateReplacePolicy: Retain
   Properties:
    Name: !Ref DomainName
    VPCs: [{VPCId: !Ref @VPC@, VPCRegion: !Ref "AWS::Region"}]

  # The nodes write their own records, and a zone with records cannot be deleted.
  NodeRecords:
   Type: Custom::NodeRecords
   DependsOn: NetworkRights
   Properties: {ServiceToken: !GetAtt Function.Arn, ServiceTimeout: 300, Zone: !Ref Names}

  # A template cannot make a resource for each item of a list.
  Access:
   Type: Custom::Access
   DependsOn: NetworkRights
   Properties:
    ServiceToken: !GetAtt Function.Arn
    ServiceTimeout: 300
    Zone: !Ref Names
    Group: !Ref NodeGroup
    Port9092: !Ref ClientCidrs
    Port9644: !Ref MonitoringCidrs
    Vpcs: !Ref ClientVpcIds

  Image:
   Type: Custom::Image
   Condition: ChoosesImage
   DependsOn: Guard
   Properties: {ServiceToken: !GetAtt Function.Arn, ServiceTimeout: 300, InstanceType: !Ref InstanceType}

  # What all launch templates share; the function returns these properties as attributes. A package of 0.4.0 reads the
  # same file. cloud-init runs user data once, so this is a per-boot script, too, until the package is installed.
  # apt-get update fails when Debian has retired one of the image's suites, and the others are enough.
  Common:
   Type: Custom::Common
   Properties:
    ServiceToken: !GetAtt Function.Arn
    ServiceTimeout: 300
    Image: !If [ChoosesImage, !GetAtt Image.Id, !Ref ImageId]
    Start: !Sub |
     #!/bin/bash
     cat >/etc/millrace-aws.conf <<END
     export AWS_DEFAULT_REGION=${AWS::Region}
     STACK=${AWS::StackName}
     STACK_ID=${AWS::StackId}
     VPC=${@VPC@}
     ZONES=@ZONES@
     HOSTED_ZONE=${Names}
     DOMAIN=${DomainName}
     AUTHORITY=${Authority}
     ADMIN_SECRET=${AdminPassword}
     BUCKET=${UsedBucket.Name}
     TAKES_TURNS=yes
    End: |
     END
     . /etc/millrace-aws.conf
     export DEBIAN_FRONTEND=noninteractive
     systemctl mask millrace.service
     again=/var/lib/cloud/scripts/per-boot/millrace
     [ -e $again ] || install -D "$0" $again
     apt_install() { apt-get -o DPkg::Lock::Timeout=120 install -y "$@"; }
     until rm -f /var/lib/apt/lists/*_*; dpkg --configure -a && { apt-get update || true; } &&
      apt_install --no-upgrade awscli curl e2fsprogs jq openssl && aws s3 cp $PACKAGE /var/cache/millrace.deb &&
      apt_install /var/cache/millrace.deb && /usr/lib/millrace/aws-node enable; do
      echo "millrace: cannot install $PACKAGE on $(. /etc/os-release; echo $PRETTY_NAME), $(uname -m); the reason is above" >&2
      ((++tries != 10)) || aws cloudformation signal-resource --stack-name $STACK_ID --status FAILURE \
       --logical-resource-id Node$NODE --unique-id "$(cat /var/lib/cloud/data/instance-id)"
      sleep 30
     done
     rm $again

  # What the nodes take without a new instance: docs/formats/aws-parameters.md.
  Wanted:
   Type: AWS::SSM::Parameter
   DependsOn: Guard
   Properties:
    Name: !Sub /millrace/${AWS::StackName}/wanted
    Type: String
    Value: !Sub ["window=${MaintenanceWindow}\nvolume_gib_max=${VolumeGiBMax}\nlog_group=${L}\n\n${Settings}", {L: !If [KeepsLogs, !Ref Logs, ""]}]

  Logs:
   Type: AWS::Logs::LogGroup
   Condition: KeepsLogs
   DependsOn: Guard
   Properties: {RetentionInDays: !Ref LogDays}

  Function:
   Type: AWS::Lambda::Function
   Properties:
    Runtime: python3.14
    Handler: index.handler
    Timeout: 200
    MemorySize: 256
    Role: !GetAtt FunctionRole.Arn
    Code:
     ZipFile: |
@FUNCTION@

  FunctionRole:
   Type: AWS::IAM::Role
   Properties:
    AssumeRolePolicyDocument: {Version: "2012-10-17", Statement: [{Effect: Allow, Principal: {Service: lambda.amazonaws.com}, Action: "sts:AssumeRole"}]}
    PermissionsBoundary: !If [NoBoundary, !Ref "AWS::NoValue", !Ref PermissionsBoundary]
    Policies:
    - PolicyName: function
      PolicyDocument:
       Version: "2012-10-17"
       Statement:
       - {Effect: Allow, Action: ["ec2:Describe*", "iam:ListAttachedRolePolicies"], Resource: "*"}
       - {Effect: Allow, Action: "ssm:GetParameter", Resource: !Sub "arn:${AWS::Partition}:ssm:*:*:parameter/aws/service/debian/*"}
       - {Effect: Allow, Action: ["ssm:GetParameter", "ssm:PutParameter"], Resource: !Sub "arn:${AWS::Partition}:ssm:${AWS::Region}:*:parameter/millrace/${AWS::StackName}/*"}
       - {Effect: Allow, Action: ["cloudformation:DescribeStacks", "cloudformation:ListStackResources", "cloudformation:ListChangeSets"], Resource: !Ref "AWS::StackId"}
       - {Effect: Allow, Action: "autoscaling:TerminateInstanceInAutoScalingGroup", Resource: "*", Condition: {StringEquals: {"aws:ResourceTag/millrace:cluster": !Ref "AWS::StackName"}}}

  # Apart from FunctionRole, so that Guard runs before the zone and the group change.
  NetworkRights:
   Type: AWS::IAM::Policy
   Properties:
    PolicyName: network
    Roles: [!Ref FunctionRole]
    PolicyDocument:
     Version: "2012-10-17"
     Statement:
     - Effect: Allow
       Action: ["route53:ListResourceRecordSets", "route53:ChangeResourceRecordSets", "route53:AssociateVPCWithHostedZone", "route53:DisassociateVPCFromHostedZone"]
       Resource: !Sub arn:${AWS::Partition}:route53:::hostedzone/${Names}
     - Effect: Allow
       Action: ["ec2:AuthorizeSecurityGroupIngress", "ec2:RevokeSecurityGroupIngress"]
       Resource: !Sub arn:${AWS::Partition}:ec2:*:*:security-group/${NodeGroup}

  Authority:
   Type: AWS::KMS::Key
   DeletionPolicy: RetainExceptOnCreate
   UpdateReplacePolicy: Retain
   Properties:
    Description: !Sub Signs the certificates of ${AWS::StackName}
    KeySpec: ECC_NIST_P256
    KeyUsage: SIGN_VERIFY
    KeyPolicy:
     Version: "2012-10-17"
     Statement:
      - {Effect: Allow, Principal: {AWS: !Sub "arn:${AWS::Partition}:iam::${AWS::AccountId}:root"}, Action: "kms:*", Resource: "*"}

  AdminPassword:
   Type: AWS::SecretsManager::Secret
   DeletionPolicy: RetainExceptOnCreate
   UpdateReplacePolicy: Retain
   Properties:
    Description: !Sub First password of the user admin of ${AWS::StackName}
    GenerateSecretString: {PasswordLength: 32, ExcludePunctuation: true}

  Bucket:
   Type: AWS::S3::Bucket
   Condition: MakesBucket
   DeletionPolicy: RetainExceptOnCreate
   UpdateReplacePolicy: Retain
   Properties:
    PublicAccessBlockConfiguration: {BlockPublicAcls: true, BlockPublicPolicy: true, IgnorePublicAcls: true, RestrictPublicBuckets: true}
    BucketEncryption: {ServerSideEncryptionConfiguration: [{ServerSideEncryptionByDefault: {SSEAlgorithm: AES256}}]}
    VersioningConfiguration: {Status: Enabled}
    # No rule may expire or archive current objects: they can be the only copy of their records.
    LifecycleConfiguration:
     Rules: [{Status: Enabled, NoncurrentVersionExpiration: {NoncurrentDays: 7}, ExpiredObjectDeleteMarker: true}]
    # millrace aws purge checks both. A stack in another region may have the same name.
    Tags: [{Key: "millrace:cluster", Value: !Ref "AWS::StackName"}, {Key: "millrace:region", Value: !Ref "AWS::Region"}]

  BucketPolicy:
   Type: AWS::S3::BucketPolicy
   Condition: MakesBucket
   DeletionPolicy: RetainExceptOnCreate
   UpdateReplacePolicy: Retain
   Properties:
    Bucket: !Ref Bucket
    PolicyDocument:
     Version: "2012-10-17"
     Statement: [{Effect: Deny, Principal: "*", Action: "s3:*", Resource: [!GetAtt Bucket.Arn, !Sub "${Bucket.Arn}/*"], Condition: {Bool: {"aws:SecureTransport": "false"}}}]

  # The role and the nodes get the name from here, so an update that omits ExistingBucket fails before it changes them.
  UsedBucket:
   Type: Custom::UsedBucket
   Properties:
    ServiceToken: !GetAtt Function.Arn
    ServiceTimeout: 300
    Name: !If [MakesBucket, !Ref Bucket, !Ref ExistingBucket]
    Existing: !Ref ExistingBucket

  NodeGroup:
   Type: AWS::EC2::SecurityGroup
   DependsOn: Guard
   Properties:
    GroupDescription: Millrace nodes
    VpcId: !Ref @VPC@
    SecurityGroupIngress:
     - {IpProtocol: tcp, FromPort: 9092, ToPort: 9092, SourceSecurityGroupId: !Ref ClientSecurityGroupId}
     - {IpProtocol: tcp, FromPort: 9644, ToPort: 9644, SourceSecurityGroupId: !Ref MonitoringSecurityGroupId}

  # 9093: quorum and replication. 9094: the boot step's questions. Both take the certificates of nodes only.
  NodeIngress:
   Type: AWS::EC2::SecurityGroupIngress
   Properties: {GroupId: !Ref NodeGroup, IpProtocol: tcp, FromPort: 9093, ToPort: 9094, SourceSecurityGroupId: !Ref NodeGroup}

  Role:
   Type: AWS::IAM::Role
   Properties:
    AssumeRolePolicyDocument: {Version: "2012-10-17", Statement: [{Effect: Allow, Principal: {Service: ec2.amazonaws.com}, Action: "sts:AssumeRole"}]}
    ManagedPolicyArns: !If [NoNodePolicies, !Ref "AWS::NoValue", !Split [",", !Ref NodePolicyArns]]
    PermissionsBoundary: !If [NoBoundary, !Ref "AWS::NoValue", !Ref PermissionsBoundary]
    Policies:
    - PolicyName: node
      PolicyDocument:
       Version: "2012-10-17"
       Statement:
       - Effect: Allow
         Action: ["ec2:DescribeVolumes", "ec2:DescribeInstances", "ec2:DescribeInstanceTypes", "ec2:DescribeImages", "ec2:DescribeLaunchTemplates", "ec2:DescribeLaunchTemplateVersions", "ec2:DescribeSubnets", "autoscaling:DescribeAutoScalingGroups", "route53:GetChange"]
         Resource: "*"
       - Effect: Allow
         Action: ["ec2:AttachVolume", "ec2:ModifyVolume", "autoscaling:TerminateInstanceInAutoScalingGroup"]
         Resource: "*"
         Condition: {StringEquals: {"aws:ResourceTag/millrace:cluster": !Ref "AWS::StackName"}}
       - Effect: Allow
         Action: route53:ChangeResourceRecordSets
         Resource: !Sub arn:${AWS::Partition}:route53:::hostedzone/${Names}
         Condition: {"ForAllValues:StringEquals": {"route53:ChangeResourceRecordSetsRecordTypes": [A], "route53:ChangeResourceRecordSetsActions": [UPSERT]}}
       - {Effect: Allow, Action: ["ssm:GetParameter", "ssm:GetParameters", "ssm:GetParametersByPath", "ssm:PutParameter"], Resource: !Sub "arn:${AWS::Partition}:ssm:${AWS::Region}:*:parameter/millrace/${AWS::StackName}/*"}
       - {Effect: Allow, Action: "ssm:DeleteParameter", Resource: !Sub "arn:${AWS::Partition}:ssm:${AWS::Region}:*:parameter/millrace/${AWS::StackName}/turns/*"}
       - Effect: Deny
         Action: ssm:PutParameter
         NotResource: !Sub arn:${AWS::Partition}:ssm:*:*:parameter/millrace/${AWS::StackName}/status/*
         Condition: {StringEquals: {"ssm:Overwrite": "true"}}
       - {Effect: Allow, Action: ["kms:Sign", "kms:GetPublicKey"], Resource: !GetAtt Authority.Arn}
       - {Effect: Allow, Action: "secretsmanager:GetSecretValue", Resource: !Ref AdminPassword}
       - {Effect: Allow, Action: ["cloudformation:SignalResource", "cloudformation:DescribeStacks"], Resource: !Ref "AWS::StackId"}
       - !If [KeepsLogs, {Effect: Allow, Action: ["logs:CreateLogStream", "logs:PutLogEvents"], Resource: !GetAtt Logs.Arn}, !Ref "AWS::NoValue"]
       # Every package of the bucket: during an upgrade a node that waits for its turn may need the old one.
       - {Effect: Allow, Action: "s3:GetObject", Resource: !Sub ["arn:${AWS::Partition}:s3:::${P}/*.deb", {P: !Select [2, !Split [/, !Ref PackageUrl]]}]}
       # Without s3:DeleteObjectVersion, whatever a node deletes or overwrites stays as a noncurrent version.
       - {Effect: Allow, Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"], Resource: !Sub "arn:${AWS::Partition}:s3:::${UsedBucket.Name}/millrace/*"}
       # Also makes S3 return 404 instead of 403 for a missing object.
       - {Effect: Allow, Action: "s3:ListBucket", Resource: !Sub "arn:${AWS::Partition}:s3:::${UsedBucket.Name}"}
       # For volumes and buckets under a customer managed key. Only EC2 and S3 can use these rights.
       - {Effect: Allow, Action: "kms:CreateGrant", Resource: "*", Condition: {Bool: {"kms:GrantIsForAWSResource": "true"}}}
       - Effect: Allow
         Action: ["kms:Decrypt", "kms:DescribeKey", "kms:GenerateDataKey", "kms:GenerateDataKeyWithoutPlaintext", "kms:ReEncryptFrom", "kms:ReEncryptTo"]
         Resource: "*"
         Condition: {StringLike: {"kms:ViaService": ["ec2.*.amazonaws.com", "s3.*.amazonaws.com"]}}
       # Session Manager. AWS's managed policy would also open all parameters.
       - Effect: Allow
         Action: ["ssm:UpdateInstanceInformation", "ssmmessages:CreateControlChannel", "ssmmessages:CreateDataChannel", "ssmmessages:OpenControlChannel", "ssmmessages:OpenDataChannel"]
         Resource: "*"

  Profile:
   Type: AWS::IAM::InstanceProfile
   Properties: {Roles: [!Ref Role]}
@RESOURCES@

  # Replaces the instances that cannot replace themselves. It is the last resource of an update.
  Rollout:
   Type: Custom::Rollout
   DependsOn: [@LAST_NODE@, Access]
   Properties:
    ServiceToken: !GetAtt Function.Arn
    ServiceTimeout: 300
    Versions:
@VERSIONS@

Outputs:
  BootstrapServers:
    Value: !Sub b1.${DomainName}:9092,b2.${DomainName}:9092,b3.${DomainName}:9092
  AuthorityParameter:
    Description: The parameter with the certificate that clients have to trust, once a node has started
    Value: !Sub /millrace/${AWS::StackName}/authorities/${Authority}
  AdminPasswordSecret: {Value: !Ref AdminPassword}
  Bucket: {Value: !GetAtt UsedBucket.Name}
  HostedZoneId: {Value: !Ref Names}
  NodeRoleArn: {Value: !GetAtt Role.Arn}
  NodeSecurityGroupId: {Value: !Ref NodeGroup}
  ImageId: {Value: !GetAtt Common.Image}
  LogGroup: {Condition: KeepsLogs, Value: !Ref Logs}
@VPC_OUTPUTS@
