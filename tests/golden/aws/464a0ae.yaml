# Printed by millrace aws template. The steps: docs/operations/aws.md.
AWSTemplateFormatVersion: "2010-09-09"
Description: Millrace in three availability zones

Parameters:
  VpcId: {Type: "AWS::EC2::VPC::Id", Description: With DNS support and DNS host names}
  SubnetA: {Type: "AWS::EC2::Subnet::Id", Description: "A private subnet in ZoneA, with a way out (NAT) to Debian's packages and AWS"}
  ZoneA: {Type: "AWS::EC2::AvailabilityZone::Name"}
  SubnetB: {Type: "AWS::EC2::Subnet::Id", Description: "A private subnet in ZoneB, with a way out (NAT) to Debian's packages and AWS"}
  ZoneB: {Type: "AWS::EC2::AvailabilityZone::Name"}
  SubnetC: {Type: "AWS::EC2::Subnet::Id", Description: "A private subnet in ZoneC, with a way out (NAT) to Debian's packages and AWS"}
  ZoneC: {Type: "AWS::EC2::AvailabilityZone::Name"}
  ClientSecurityGroupId: {Type: "AWS::EC2::SecurityGroup::Id", Description: Its members reach port 9092}
  MonitoringSecurityGroupId: {Type: "AWS::EC2::SecurityGroup::Id", Description: Its members reach port 9644}
  S3EndpointRouteTableIds:
    Type: String
    Default: ""
    AllowedPattern: (rtb-[0-9a-f]+(,rtb-[0-9a-f]+)*)?
    Description: The subnets' route tables that have no gateway endpoint for S3 yet, separated by commas
  ImageId:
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
  ExistingVolume1: {Type: String, Default: "", AllowedPattern: "(vol-[0-9a-f]+)?", Description: For node 1 in place of the stack's own}
  PackageUrl1: {Type: String, Default: "", AllowedPattern: "(s3://[A-Za-z0-9/_.+~-]+)?", Description: To fix node 1 alone}
  ImageId1: {Type: String, Default: "", AllowedPattern: "(ami-[0-9a-f]+)?", Description: To fix node 1 alone}
  InstanceType1: {Type: String, Default: "", Description: To fix node 1 alone}
  ExistingVolume2: {Type: String, Default: "", AllowedPattern: "(vol-[0-9a-f]+)?", Description: For node 2 in place of the stack's own}
  PackageUrl2: {Type: String, Default: "", AllowedPattern: "(s3://[A-Za-z0-9/_.+~-]+)?", Description: To fix node 2 alone}
  ImageId2: {Type: String, Default: "", AllowedPattern: "(ami-[0-9a-f]+)?", Description: To fix node 2 alone}
  InstanceType2: {Type: String, Default: "", Description: To fix node 2 alone}
  ExistingVolume3: {Type: String, Default: "", AllowedPattern: "(vol-[0-9a-f]+)?", Description: For node 3 in place of the stack's own}
  PackageUrl3: {Type: String, Default: "", AllowedPattern: "(s3://[A-Za-z0-9/_.+~-]+)?", Description: To fix node 3 alone}
  ImageId3: {Type: String, Default: "", AllowedPattern: "(ami-[0-9a-f]+)?", Description: To fix node 3 alone}
  InstanceType3: {Type: String, Default: "", Description: To fix node 3 alone}

Rules:
  ThreeZones:
    Assertions:
      - Assert: {"Fn::Contains": [[!Ref ZoneA], {"Fn::ValueOf": [SubnetA, AvailabilityZone]}]}
        AssertDescription: SubnetA is not in ZoneA
      - Assert: {"Fn::Contains": [[!Ref ZoneB], {"Fn::ValueOf": [SubnetB, AvailabilityZone]}]}
        AssertDescription: SubnetB is not in ZoneB
      - Assert: {"Fn::Contains": [[!Ref ZoneC], {"Fn::ValueOf": [SubnetC, AvailabilityZone]}]}
        AssertDescription: SubnetC is not in ZoneC
      - Assert: !Not [!Equals [!Ref ZoneA, !Ref ZoneB]]
        AssertDescription: ZoneA and ZoneB are the same
      - Assert: !Not [!Equals [!Ref ZoneB, !Ref ZoneC]]
        AssertDescription: ZoneB and ZoneC are the same
      - Assert: !Not [!Equals [!Ref ZoneA, !Ref ZoneC]]
        AssertDescription: ZoneA and ZoneC are the same

Conditions:
  ChoosesImage: !Equals [!Ref ImageId, ""]
  MakesBucket: !Equals [!Ref ExistingBucket, ""]
  NoNodePolicies: !Equals [!Ref NodePolicyArns, ""]
  MakesS3Endpoint: !Not [!Equals [!Ref S3EndpointRouteTableIds, ""]]
  CommonPackage1: !Equals [!Ref PackageUrl1, ""]
  CommonImage1: !Equals [!Ref ImageId1, ""]
  CommonType1: !Equals [!Ref InstanceType1, ""]
  MakesVolume1: !Equals [!Ref ExistingVolume1, ""]
  CommonPackage2: !Equals [!Ref PackageUrl2, ""]
  CommonImage2: !Equals [!Ref ImageId2, ""]
  CommonType2: !Equals [!Ref InstanceType2, ""]
  MakesVolume2: !Equals [!Ref ExistingVolume2, ""]
  CommonPackage3: !Equals [!Ref PackageUrl3, ""]
  CommonImage3: !Equals [!Ref ImageId3, ""]
  CommonType3: !Equals [!Ref InstanceType3, ""]
  MakesVolume3: !Equals [!Ref ExistingVolume3, ""]

Mappings:
  UserData:
    Install:
      Script: |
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

Resources:
  S3Endpoint:
    Type: AWS::EC2::VPCEndpoint
    Condition: MakesS3Endpoint
    Properties: {VpcId: !Ref VpcId, VpcEndpointType: Gateway, ServiceName: !Sub "com.amazonaws.${AWS::Region}.s3", RouteTableIds: !Split [",", !Ref S3EndpointRouteTableIds]}

  Names:
    Type: AWS::Route53::HostedZone
    DeletionPolicy: Delete
    UpdateReplacePolicy: Retain
    Properties:
      Name: !Ref DomainName
      VPCs: [{VPCId: !Ref VpcId, VPCRegion: !Ref "AWS::Region"}]

  NodeRecords:
    Type: Custom::NodeRecords
    Properties: {ServiceToken: !GetAtt Function.Arn, ServiceTimeout: 300, Zone: !Ref Names}

  Image:
    Type: Custom::Image
    Condition: ChoosesImage
    Properties: {ServiceToken: !GetAtt Function.Arn, ServiceTimeout: 300, InstanceType: !Ref InstanceType}

  Function:
    Type: AWS::Lambda::Function
    Properties:
      Runtime: python3.14
      Handler: index.handler
      Timeout: 120
      MemorySize: 256
      Role: !GetAtt FunctionRole.Arn
      Code:
        ZipFile: |
          """The Lambda function behind the stack's custom resources. Each resource chooses at its creation and keeps the
          choice in its physical id, so that no update changes it."""
          import re
          import boto3
          import cfnresponse
          IMAGES = "/aws/service/debian/release/13/latest/"
          def stack_of(event: dict) -> dict:
              return boto3.client("cloudformation").describe_stacks(StackName=event["StackId"])["Stacks"][0]
          def image(event: dict, chosen: str) -> tuple[str, dict]:
              chosen = chosen or ",".join(boto3.client("ssm").get_parameter(Name=IMAGES + each)["Parameter"]["Value"] for each in ("amd64", "arm64"))
              found = boto3.client("ec2").describe_instance_types(InstanceTypes=[event["ResourceProperties"]["InstanceType"]])
              is_arm = "arm64" in found["InstanceTypes"][0]["ProcessorInfo"]["SupportedArchitectures"]
              return chosen, {"Id": chosen.split(",")[is_arm]}
          def zones(event: dict, chosen: str) -> tuple[str, dict]:
              if not chosen:
                  [kind] = [each["ParameterValue"] for each in stack_of(event)["Parameters"] if each["ParameterKey"] == "InstanceType"]
                  offers = boto3.client("ec2").describe_instance_type_offerings(LocationType="availability-zone", Filters=[{"Name": "instance-type", "Values": [kind]}])
                  region = event["StackId"].split(":")[3]
                  names = sorted(each["Location"] for each in offers["InstanceTypeOfferings"] if each["Location"][:-1] == region)
                  if len(names) < 3:
                      raise ValueError(f"{len(names)} zones of {region} offer {kind}, and 3 are needed; choose another InstanceType or region")
                  chosen = ",".join(names[:3])
              return chosen, dict(zip("ABC", chosen.split(",")))
          def used_bucket(event: dict, first: str) -> tuple[str, dict]:
              name = event["ResourceProperties"]["Name"]
              if first not in ("", name) and not event["ResourceProperties"].get("Existing"):
                  raise ValueError("the nodes would get a new, empty bucket; keep the value of ExistingBucket")
              return first or name, {"Name": name}
          def delete_node_records(event: dict) -> None:
              if stack_of(event)["StackStatus"] not in ("DELETE_IN_PROGRESS", "ROLLBACK_IN_PROGRESS"):
                  return
              route53, zone = boto3.client("route53"), event["ResourceProperties"]["Zone"]
              try:
                  records = route53.list_resource_record_sets(HostedZoneId=zone)["ResourceRecordSets"]
              except Exception as error:
                  if "NoSuchHostedZone" in str(error):
                      return
                  raise
              changes = [{"Action": "DELETE", "ResourceRecordSet": each} for each in records if each["Type"] == "A" and re.match(r"b\d+\.", each["Name"])]
              if changes:
                  route53.change_resource_record_sets(HostedZoneId=zone, ChangeBatch={"Changes": changes})
          def handler(event: dict, context: object) -> None:
              chosen, kind = event.get("PhysicalResourceId", "").removeprefix("none"), event["ResourceType"]
              data: dict = {}
              status, reason = cfnresponse.SUCCESS, None
              try:
                  if kind == "Custom::NodeRecords":
                      if event["RequestType"] == "Delete":
                          delete_node_records(event)
                  elif event["RequestType"] != "Delete":
                      chosen, data = {"Custom::Image": image, "Custom::Zones": zones, "Custom::UsedBucket": used_bucket}[kind](event, chosen)
              except Exception as error:  # CloudFormation shows the reason
                  status, reason = cfnresponse.FAILED, str(error)[:1000]
              cfnresponse.send(event, context, status, data, chosen or "none", reason=reason)

  FunctionRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{Effect: Allow, Principal: {Service: lambda.amazonaws.com}, Action: "sts:AssumeRole"}]
      Policies:
        - PolicyName: function
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - {Effect: Allow, Action: ["ec2:DescribeInstanceTypes", "ec2:DescribeInstanceTypeOfferings"], Resource: "*"}
              - {Effect: Allow, Action: "ssm:GetParameter", Resource: !Sub "arn:${AWS::Partition}:ssm:${AWS::Region}:*:parameter/aws/service/debian/*"}
              - {Effect: Allow, Action: "cloudformation:DescribeStacks", Resource: !Ref "AWS::StackId"}
              - Effect: Allow
                Action: ["route53:ListResourceRecordSets", "route53:ChangeResourceRecordSets"]
                Resource: !Sub arn:${AWS::Partition}:route53:::hostedzone/${Names}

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
      LifecycleConfiguration:
        Rules: [{Status: Enabled, NoncurrentVersionExpiration: {NoncurrentDays: 7}, ExpiredObjectDeleteMarker: true}]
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
        Statement:
          - Effect: Deny
            Principal: "*"
            Action: "s3:*"
            Resource: [!GetAtt Bucket.Arn, !Sub "${Bucket.Arn}/*"]
            Condition: {Bool: {"aws:SecureTransport": "false"}}

  UsedBucket:
    Type: Custom::UsedBucket
    Properties:
      ServiceToken: !GetAtt Function.Arn
      ServiceTimeout: 300
      Name: !If [MakesBucket, !Ref Bucket, !Ref ExistingBucket]
      Existing: !Ref ExistingBucket

  NodeGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Millrace nodes
      VpcId: !Ref VpcId
      SecurityGroupIngress:
        - {IpProtocol: tcp, FromPort: 9092, ToPort: 9092, SourceSecurityGroupId: !Ref ClientSecurityGroupId}
        - {IpProtocol: tcp, FromPort: 9644, ToPort: 9644, SourceSecurityGroupId: !Ref MonitoringSecurityGroupId}

  NodeIngress:
    Type: AWS::EC2::SecurityGroupIngress
    Properties: {GroupId: !Ref NodeGroup, IpProtocol: tcp, FromPort: 9093, ToPort: 9094, SourceSecurityGroupId: !Ref NodeGroup}

  Role:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{Effect: Allow, Principal: {Service: ec2.amazonaws.com}, Action: "sts:AssumeRole"}]
      ManagedPolicyArns: !If [NoNodePolicies, !Ref "AWS::NoValue", !Split [",", !Ref NodePolicyArns]]
      Policies:
        - PolicyName: node
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: ["ec2:DescribeVolumes", "ec2:DescribeInstances", "ec2:DescribeInstanceTypes", "ec2:DescribeLaunchTemplates", "ec2:DescribeSubnets"]
                Resource: "*"
              - Effect: Allow
                Action: ec2:AttachVolume
                Resource:
                  - !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/*
                  - !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                Condition: {StringEquals: {"aws:ResourceTag/millrace:cluster": !Ref "AWS::StackName"}}
              - Effect: Allow
                Action: route53:ChangeResourceRecordSets
                Resource: !Sub arn:${AWS::Partition}:route53:::hostedzone/${Names}
                Condition:
                  ForAllValues:StringEquals:
                    route53:ChangeResourceRecordSetsRecordTypes: [A]
                    route53:ChangeResourceRecordSetsActions: [UPSERT]
              - Effect: Allow
                Action: ["ssm:GetParameter", "ssm:PutParameter"]
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/millrace/${AWS::StackName}/*
              - {Effect: Deny, Action: "ssm:PutParameter", Resource: "*", Condition: {StringEquals: {"ssm:Overwrite": "true"}}}
              - {Effect: Allow, Action: ["kms:Sign", "kms:GetPublicKey"], Resource: !GetAtt Authority.Arn}
              - {Effect: Allow, Action: "secretsmanager:GetSecretValue", Resource: !Ref AdminPassword}
              - {Effect: Allow, Action: "cloudformation:SignalResource", Resource: !Ref "AWS::StackId"}
              - Effect: Allow
                Action: s3:GetObject
                Resource: !Sub ["arn:${AWS::Partition}:s3:::${Packages}/*.deb", {Packages: !Select [2, !Split [/, !Ref PackageUrl]]}]
              - Effect: Allow
                Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"]
                Resource: !Sub arn:${AWS::Partition}:s3:::${UsedBucket.Name}/millrace/*
              - {Effect: Allow, Action: "s3:ListBucket", Resource: !Sub "arn:${AWS::Partition}:s3:::${UsedBucket.Name}"}
              - Effect: Allow
                Action: kms:CreateGrant
                Resource: "*"
                Condition: {Bool: {"kms:GrantIsForAWSResource": "true"}}
              - Effect: Allow
                Action: ["kms:Decrypt", "kms:DescribeKey", "kms:GenerateDataKey", "kms:GenerateDataKeyWithoutPlaintext", "kms:ReEncryptFrom", "kms:ReEncryptTo"]
                Resource: "*"
                Condition: {StringLike: {"kms:ViaService": ["ec2.*.amazonaws.com", "s3.*.amazonaws.com"]}}
              - Effect: Allow
                Action:
                  - ssm:UpdateInstanceInformation
                  - ssmmessages:CreateControlChannel
                  - ssmmessages:CreateDataChannel
                  - ssmmessages:OpenControlChannel
                  - ssmmessages:OpenDataChannel
                Resource: "*"

  Profile:
    Type: AWS::IAM::InstanceProfile
    Properties: {Roles: [!Ref Role]}

  Volume1:
   Type: AWS::EC2::Volume
   Condition: MakesVolume1
   DeletionPolicy: RetainExceptOnCreate
   UpdateReplacePolicy: Retain
   Properties:
    AvailabilityZone: !Ref ZoneA
    VolumeType: gp3
    Encrypted: true
    Size: !Ref VolumeGiB
    Throughput: !Ref VolumeMiBps
    Iops: !Ref VolumeIops
    Tags:
    - {Key: Name, Value: !Sub "${AWS::StackName}-1"}
    - {Key: "millrace:cluster", Value: !Ref "AWS::StackName"}
    - {Key: "millrace:node", Value: "1"}

  Template1:
   Type: AWS::EC2::LaunchTemplate
   Properties:
    LaunchTemplateData:
     ImageId: !If [CommonImage1, !If [ChoosesImage, !GetAtt Image.Id, !Ref ImageId], !Ref ImageId1]
     InstanceType: !If [CommonType1, !Ref InstanceType, !Ref InstanceType1]
     IamInstanceProfile: {Arn: !GetAtt Profile.Arn}
     SecurityGroupIds: [!Ref NodeGroup]
     MetadataOptions: {HttpTokens: required, HttpPutResponseHopLimit: 1}
     BlockDeviceMappings:
     - {DeviceName: /dev/xvda, Ebs: {VolumeType: gp3, VolumeSize: 16, Encrypted: true, DeleteOnTermination: true}}
     UserData:
      Fn::Base64: !Sub
      - |
       #!/bin/bash
       cat >/etc/millrace-aws.conf <<END
       export AWS_DEFAULT_REGION=${AWS::Region}
       STACK=${AWS::StackName}
       STACK_ID=${AWS::StackId}
       NODE=1
       VOLUME=${Volume}
       VPC=${VpcId}
       ZONES=${ZoneA},${ZoneB},${ZoneC}
       HOSTED_ZONE=${Names}
       DOMAIN=${DomainName}
       AUTHORITY=${Authority}
       ADMIN_SECRET=${AdminPassword}
       BUCKET=${UsedBucket.Name}
       ROLE_ISSUERS=${RoleIssuers}
       ROLE_AUDIENCE=${RoleAudience}
       PACKAGE=${Package}
       END
       ${Install}
      - Volume: !If [MakesVolume1, !Ref Volume1, !Ref ExistingVolume1]
        Package: !If [CommonPackage1, !Ref PackageUrl, !Ref PackageUrl1]
        Install: !FindInMap [UserData, Install, Script]

  Node1:
   Type: AWS::AutoScaling::AutoScalingGroup
   DependsOn: [NodeIngress, NodeRecords]
   Properties:
    MinSize: "1"
    MaxSize: "1"
    VPCZoneIdentifier: [!Ref SubnetA]
    HealthCheckType: EC2
    InstanceMaintenancePolicy: {MinHealthyPercentage: 0, MaxHealthyPercentage: 100}
    LaunchTemplate: {LaunchTemplateId: !Ref Template1, Version: !GetAtt Template1.LatestVersionNumber}
    Tags:
    - {Key: Name, Value: !Sub "${AWS::StackName}-1", PropagateAtLaunch: true}
    - {Key: "millrace:cluster", Value: !Ref "AWS::StackName", PropagateAtLaunch: true}
    - {Key: "millrace:node", Value: "1", PropagateAtLaunch: true}
   UpdatePolicy:
    AutoScalingRollingUpdate: {MinInstancesInService: 0, MaxBatchSize: 1, WaitOnResourceSignals: true, PauseTime: PT1H,
     SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]}
   CreationPolicy: {ResourceSignal: {Count: 1, Timeout: PT25M}}

  Volume2:
   Type: AWS::EC2::Volume
   Condition: MakesVolume2
   DeletionPolicy: RetainExceptOnCreate
   UpdateReplacePolicy: Retain
   Properties:
    AvailabilityZone: !Ref ZoneB
    VolumeType: gp3
    Encrypted: true
    Size: !Ref VolumeGiB
    Throughput: !Ref VolumeMiBps
    Iops: !Ref VolumeIops
    Tags:
    - {Key: Name, Value: !Sub "${AWS::StackName}-2"}
    - {Key: "millrace:cluster", Value: !Ref "AWS::StackName"}
    - {Key: "millrace:node", Value: "2"}

  Template2:
   Type: AWS::EC2::LaunchTemplate
   Properties:
    LaunchTemplateData:
     ImageId: !If [CommonImage2, !If [ChoosesImage, !GetAtt Image.Id, !Ref ImageId], !Ref ImageId2]
     InstanceType: !If [CommonType2, !Ref InstanceType, !Ref InstanceType2]
     IamInstanceProfile: {Arn: !GetAtt Profile.Arn}
     SecurityGroupIds: [!Ref NodeGroup]
     MetadataOptions: {HttpTokens: required, HttpPutResponseHopLimit: 1}
     BlockDeviceMappings:
     - {DeviceName: /dev/xvda, Ebs: {VolumeType: gp3, VolumeSize: 16, Encrypted: true, DeleteOnTermination: true}}
     UserData:
      Fn::Base64: !Sub
      - |
       #!/bin/bash
       cat >/etc/millrace-aws.conf <<END
       export AWS_DEFAULT_REGION=${AWS::Region}
       STACK=${AWS::StackName}
       STACK_ID=${AWS::StackId}
       NODE=2
       VOLUME=${Volume}
       VPC=${VpcId}
       ZONES=${ZoneA},${ZoneB},${ZoneC}
       HOSTED_ZONE=${Names}
       DOMAIN=${DomainName}
       AUTHORITY=${Authority}
       ADMIN_SECRET=${AdminPassword}
       BUCKET=${UsedBucket.Name}
       ROLE_ISSUERS=${RoleIssuers}
       ROLE_AUDIENCE=${RoleAudience}
       PACKAGE=${Package}
       END
       ${Install}
      - Volume: !If [MakesVolume2, !Ref Volume2, !Ref ExistingVolume2]
        Package: !If [CommonPackage2, !Ref PackageUrl, !Ref PackageUrl2]
        Install: !FindInMap [UserData, Install, Script]

  Node2:
   Type: AWS::AutoScaling::AutoScalingGroup
   DependsOn: Node1
   Properties:
    MinSize: "1"
    MaxSize: "1"
    VPCZoneIdentifier: [!Ref SubnetB]
    HealthCheckType: EC2
    InstanceMaintenancePolicy: {MinHealthyPercentage: 0, MaxHealthyPercentage: 100}
    LaunchTemplate: {LaunchTemplateId: !Ref Template2, Version: !GetAtt Template2.LatestVersionNumber}
    Tags:
    - {Key: Name, Value: !Sub "${AWS::StackName}-2", PropagateAtLaunch: true}
    - {Key: "millrace:cluster", Value: !Ref "AWS::StackName", PropagateAtLaunch: true}
    - {Key: "millrace:node", Value: "2", PropagateAtLaunch: true}
   UpdatePolicy:
    AutoScalingRollingUpdate: {MinInstancesInService: 0, MaxBatchSize: 1, WaitOnResourceSignals: true, PauseTime: PT1H,
     SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]}
   CreationPolicy: {ResourceSignal: {Count: 1, Timeout: PT25M}}

  Volume3:
   Type: AWS::EC2::Volume
   Condition: MakesVolume3
   DeletionPolicy: RetainExceptOnCreate
   UpdateReplacePolicy: Retain
   Properties:
    AvailabilityZone: !Ref ZoneC
    VolumeType: gp3
    Encrypted: true
    Size: !Ref VolumeGiB
    Throughput: !Ref VolumeMiBps
    Iops: !Ref VolumeIops
    Tags:
    - {Key: Name, Value: !Sub "${AWS::StackName}-3"}
    - {Key: "millrace:cluster", Value: !Ref "AWS::StackName"}
    - {Key: "millrace:node", Value: "3"}

  Template3:
   Type: AWS::EC2::LaunchTemplate
   Properties:
    LaunchTemplateData:
     ImageId: !If [CommonImage3, !If [ChoosesImage, !GetAtt Image.Id, !Ref ImageId], !Ref ImageId3]
     InstanceType: !If [CommonType3, !Ref InstanceType, !Ref InstanceType3]
     IamInstanceProfile: {Arn: !GetAtt Profile.Arn}
     SecurityGroupIds: [!Ref NodeGroup]
     MetadataOptions: {HttpTokens: required, HttpPutResponseHopLimit: 1}
     BlockDeviceMappings:
     - {DeviceName: /dev/xvda, Ebs: {VolumeType: gp3, VolumeSize: 16, Encrypted: true, DeleteOnTermination: true}}
     UserData:
      Fn::Base64: !Sub
      - |
       #!/bin/bash
       cat >/etc/millrace-aws.conf <<END
       export AWS_DEFAULT_REGION=${AWS::Region}
       STACK=${AWS::StackName}
       STACK_ID=${AWS::StackId}
       NODE=3
       VOLUME=${Volume}
       VPC=${VpcId}
       ZONES=${ZoneA},${ZoneB},${ZoneC}
       HOSTED_ZONE=${Names}
       DOMAIN=${DomainName}
       AUTHORITY=${Authority}
       ADMIN_SECRET=${AdminPassword}
       BUCKET=${UsedBucket.Name}
       ROLE_ISSUERS=${RoleIssuers}
       ROLE_AUDIENCE=${RoleAudience}
       PACKAGE=${Package}
       END
       ${Install}
      - Volume: !If [MakesVolume3, !Ref Volume3, !Ref ExistingVolume3]
        Package: !If [CommonPackage3, !Ref PackageUrl, !Ref PackageUrl3]
        Install: !FindInMap [UserData, Install, Script]

  Node3:
   Type: AWS::AutoScaling::AutoScalingGroup
   DependsOn: Node2
   Properties:
    MinSize: "1"
    MaxSize: "1"
    VPCZoneIdentifier: [!Ref SubnetC]
    HealthCheckType: EC2
    InstanceMaintenancePolicy: {MinHealthyPercentage: 0, MaxHealthyPercentage: 100}
    LaunchTemplate: {LaunchTemplateId: !Ref Template3, Version: !GetAtt Template3.LatestVersionNumber}
    Tags:
    - {Key: Name, Value: !Sub "${AWS::StackName}-3", PropagateAtLaunch: true}
    - {Key: "millrace:cluster", Value: !Ref "AWS::StackName", PropagateAtLaunch: true}
    - {Key: "millrace:node", Value: "3", PropagateAtLaunch: true}
   UpdatePolicy:
    AutoScalingRollingUpdate: {MinInstancesInService: 0, MaxBatchSize: 1, WaitOnResourceSignals: true, PauseTime: PT1H,
     SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]}
   CreationPolicy: {ResourceSignal: {Count: 1, Timeout: PT1H}}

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
  ImageId: {Value: !If [ChoosesImage, !GetAtt Image.Id, !Ref ImageId]}
